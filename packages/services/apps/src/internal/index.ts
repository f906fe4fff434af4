/** For Revoada's own packages. Any release may change it. */
export { checkAnnotation, isPlainPath } from "../visit/annotation.ts";
export { guardIn } from "../visit/guard.ts";
export { type Answer, answerOf, send } from "../visit/request.ts";
export { type Outcome, type Target, visit } from "../visit/visit.ts";

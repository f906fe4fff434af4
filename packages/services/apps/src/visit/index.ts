/**
 * The request of an app check and its verdict, for programs that ask from outside the cluster. Not covered by semver.
 *
 * @packageDocumentation
 */
export { checkAnnotation, isPlainPath } from "./annotation.ts";
export { type Guard, guardIn } from "./guard.ts";
export { type Answer, answerOf, type Failure, type Reply, type Request, send } from "./request.ts";
export { type Outcome, type Target, visit, type Ways } from "./visit.ts";

/** For Revoada's own packages. Any release may change it. */
export { builtinKinds } from "./kinds/builtin.ts";

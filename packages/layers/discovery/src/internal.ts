/** For Revoada's own packages. Any release may change it. */
export { parseDnsQuestion } from "./core/dns-question.ts";
export { parseSeed } from "./core/seed.ts";

/** For Revoada's own packages. Any release may change it. */
export { enableCommand } from "./conventions.ts";
export { disableHttps, enableHttps, httpsStatus, retryHttps } from "./methods.ts";
export type { HttpsReport } from "./report.ts";

/**
 * Gets and renews the certificates of Ingresses from an ACME authority, with the program lego.
 *
 * @packageDocumentation
 */
export {
  certificatesOf,
  type CertificateStatus,
  enableCommand,
  enabledRef,
  marksOfIssuedSecret,
  ownerOfHost,
} from "./conventions.ts";
export type { HttpsReport } from "./report.ts";
export { automaticHttps } from "./service.ts";

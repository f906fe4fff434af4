/**
 * Gets and renews the certificates of Ingresses from an ACME authority, with the program lego.
 *
 * @packageDocumentation
 */
export { certificatesOf, type CertificateStatus, enabledRef, marksOfIssuedSecret, ownerOfHost } from "./conventions.ts";
export { automaticHttps } from "./service.ts";

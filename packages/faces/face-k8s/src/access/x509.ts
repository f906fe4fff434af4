/** The certificate library, with the reflection API that it needs before it is loaded. */
// oxlint-disable-next-line import/no-unassigned-import -- it defines `Reflect.getMetadata` and exports nothing
import "reflect-metadata";
export * from "@peculiar/x509";

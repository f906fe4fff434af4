/** For Revoada's own packages. Any release may change it. */
export { decodeConfiguration, encodeConfiguration } from "./core/configuration-codec.ts";

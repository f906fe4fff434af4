/** For Revoada's own packages. Any release may change it. */
export { whyApiIsSilent } from "../addresses/api-address.ts";
export { answerAddressFit } from "../addresses/node-fits.ts";
export { listAddresses, setAddresses } from "../addresses/orders.ts";

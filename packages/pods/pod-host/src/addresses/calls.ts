import { type Call, defineCall } from "@revoada/service-kit";
import type { AddressFit } from "../programs.ts";

/** An empty answer means that the node does not tell. */
export type FitAnswer = { readonly [Name in keyof AddressFit]?: string | undefined };

/** Asks a node which floating addresses it could hold. A limited node may ask, and gets an empty answer. */
export const addressFitCall: Call<void, FitAnswer> = defineCall<void, FitAnswer>({
  name: "address.fit",
  protocol: { name: "/revoada/address-fit/1", channel: "bulk" },
  restricted: "allow",
  timeoutMs: 5_000,
  output(v) {
    const text = v.fallback(v.optional(v.string()), undefined);
    return v.object({ offer: text, problem: text, forwardingProblem: text });
  },
});

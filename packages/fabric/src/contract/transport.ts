/**
 * What every `Transport` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of transportContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import { boundCases } from "./transport/bounds.ts";
import type { TransportFixture } from "./transport/kit.ts";
import { peerCases } from "./transport/peers.ts";
import { requestCases } from "./transport/requests.ts";
import { streamCases } from "./transport/streams.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { TransportFixture } from "./transport/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function transportContract(create: () => Promise<TransportFixture>): readonly ContractCase[] {
  return contractCases(create, { ...requestCases, ...streamCases, ...boundCases, ...peerCases });
}

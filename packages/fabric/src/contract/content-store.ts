/**
 * What every `ContentStore` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of contentStoreContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import { blobCases } from "./content-store/blobs.ts";
import type { ContentStoreFixture } from "./content-store/kit.ts";
import { peerCases } from "./content-store/peers.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { ContentStoreFixture } from "./content-store/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function contentStoreContract(create: () => Promise<ContentStoreFixture>): readonly ContractCase[] {
  return contractCases(create, { ...blobCases, ...peerCases });
}

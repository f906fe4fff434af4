/**
 * Default limits, for tools that show them without loading the formation.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */

/** The sealed blocks that stay when the chain is archived. */
export const defaultKeepBlocks = 10_000;
/** The history that stays when the catalog is compacted. */
export const defaultHistoryLimits: {
  readonly keepRevisions: number;
  readonly keepMs: number;
  readonly maxBytes: number;
} = {
  keepRevisions: 10_000,
  keepMs: 300_000,
  maxBytes: 536_870_912,
};

/** The free space that a node keeps for deletions and compactions: a tenth of its disk, from 16 to 128 MiB. */
export function diskReserveOf(diskBytes: number): number {
  return Math.min(134_217_728, Math.max(16_777_216, Math.floor(diskBytes / 10)));
}

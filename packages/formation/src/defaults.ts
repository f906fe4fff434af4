/**
 * Default limits, for tools that show them without loading the formation.
 *
 * @packageDocumentation
 */

/** The sealed blocks that stay when the chain is archived. */
export const defaultKeepBlocks = 10_000;
/** The history that stays when the catalog is compacted. */
export const defaultHistoryLimits: { readonly keepRevisions: number; readonly keepMs: number } = {
  keepRevisions: 10_000,
  keepMs: 300_000,
};

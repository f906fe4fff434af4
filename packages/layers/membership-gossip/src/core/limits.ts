/** The protocol's limits. Input that exceeds one is refused and counted. */
export const limits = {
  keyMaxLength: 64,
  valueMaxBytes: 512,
  keysMax: 64,
  /** All keys and values of one node, as they are encoded. */
  factsMaxBytes: 16_384,
  addressesMax: 8,
  addressMaxLength: 261,
  /** Keys and values of one page. Small, so that a change resends little. */
  pageMaxBytes: 1_024,
  /** Pages of one node, the one in its head included. */
  pagesMax: 40,
  /** The signed bytes of a head: counters, addresses, the versions of the pages, and the first page. */
  recordMaxBytes: 4_096,
  /** The signed bytes of a page. */
  pageItemMaxBytes: 1_280,
  verdictMaxBytes: 512,
  frameMaxBytes: 16_384,
  /** The item budget of an exchange. The rest follows in later rounds. */
  frameBudgetBytes: 12_288,
  /** A frame's budget for piggybacked updates. */
  newsBudgetBytes: 6_144,
  /** A digest's budget for entries and tombstones. */
  entriesBudgetBytes: 7_168,
  gravesBudgetBytes: 1_536,
  itemsPerFrameMax: 128,
  digestEntriesMax: 512,
  wantsMax: 128,
  /** The total number of pages that one frame may request. */
  wantedPagesMax: 512,
  membersMax: 10_000,
  verdictsPerSubjectMax: 16,
  gravesMax: 10_000,
  /** Recently refused members, so that they are not requested again in every round. */
  unwelcomeMax: 10_000,
  watchersMax: 64,
  /** The size of the cache of decoded items. */
  rememberedItemsMax: 1_024,
  bucketCount: 32,
  /**
   * A generation further ahead of the wall clock than these 10,000 years is refused, so that a higher one always exists. A node that once started
   * under a wrong clock keeps its high generation, and must not be shut out for that.
   */
  generationAheadMaxSeconds: 315_576_000_000,
  recordLifeMs: 86_400_000,
  /** A record that claims a longer life than this is refused. */
  recordLifeMaxMs: 259_200_000,
  /** A grave stays this long after every record of its owner has expired. */
  graveSlackMs: 86_400_000,
  /** How many consecutive conflicts with another process using the local key are answered. */
  ownConflictsMax: 8,
  /** One more conflict may be answered after this long. */
  ownConflictRestMs: 2_000,
} as const;

/** Gossip partners per round. */
export const fanOut = 3;
/** Observers per node. In smaller clusters all nodes observe each other. */
export const observersPerSubject = 8;
/** Requests that a node has under way at once. */
export const openRequestsMax = 16;

/** How long a gossip request may take. */
export function requestTimeoutMs(cadenceMs: number): number {
  return Math.max(1_000, 5 * cadenceMs);
}

import type { ClusterNodes, ResourceRef, Revision, ServedFaceContext } from "@revoada/fabric";
import { retry, sleep } from "@revoada/utils";
import { endOfRevision, formatVersion, positionOf } from "../api/resource-version.ts";

/** The revision that created this key is the first whose versions have a position. */
const markerKey = new TextEncoder().encode("positioned-versions");

/** The lowest value of the fact `commands` among the releases that read such versions. */
const firstRelease = 15;

const checkMs = 1_000;

function areAllUpgraded(nodes: ClusterNodes): boolean {
  const { self } = nodes.membership();
  return nodes.list().every(({ id, facts }) => id === self || Number(facts.get("commands")) >= firstRelease);
}

/**
 * Writes resource versions. They are bare revisions until every node can read positions, and an object keeps its bare one until it changes.
 *
 * A node that is late to learn of the switch issues bare revisions a little longer, which all nodes accept.
 */
export class VersionFormat {
  #since = Number.POSITIVE_INFINITY;

  /** True once lists have a position. */
  get hasPositions(): boolean {
    return Number.isFinite(this.#since);
  }

  /** The version of an object that changed at `revision`. */
  ofObject(revision: Revision, ref: ResourceRef): string {
    return formatVersion(revision < this.#since ? { revision } : { revision, position: positionOf(ref) });
  }

  /** The version of a list or a bookmark, which includes all of `revision`. */
  ofList(revision: Revision): string {
    return formatVersion(this.hasPositions ? { revision, position: endOfRevision } : { revision });
  }

  /** Reads the switch, and makes it now or when the last node is upgraded. */
  async start(context: ServedFaceContext): Promise<void> {
    const marker = await context.keys.get(markerKey, { signal: context.signal });
    if (marker !== undefined) this.#since = marker.createRevision;
    else if (areAllUpgraded(context.nodes)) await this.#mark(context);
    else void retry("failed to switch the format of resource versions", context, () => this.#markLater(context));
  }

  async #markLater(context: ServedFaceContext): Promise<void> {
    while (!context.signal.aborted && !areAllUpgraded(context.nodes)) await sleep(checkMs, context);
    await this.#mark(context);
  }

  async #mark({ keys, signal }: ServedFaceContext): Promise<void> {
    const { revision, results } = await keys.txn(
      {
        compare: [{ key: markerKey, target: "version", is: "=", value: 0 }],
        then: [{ type: "put", key: markerKey, value: new Uint8Array(0) }],
        else: [{ type: "get", key: markerKey }],
      },
      { signal },
    );
    const [result] = results;
    this.#since = (result?.type === "get" ? result.entries[0]?.createRevision : undefined) ?? revision;
  }
}

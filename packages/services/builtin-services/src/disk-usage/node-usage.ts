/** The call with which `revoada df` asks each node. */
import type { PoolUsage } from "@revoada/pod-host/internal/keys";
import { type Call, defineCall } from "@revoada/service-kit";

export interface UsageOrder {
  /** The directories and files of apps that the node is to measure. It adds those that it has provisioned. */
  readonly paths: readonly string[];
  /** Measures nothing but pools, which is quick. */
  readonly isPoolsOnly: boolean;
}

/** A measured directory or file. */
export interface PathUsage {
  readonly path: string;
  readonly bytes: number;
  /** The other paths that lead into this one through a link. Empty if the node could not read the links. */
  readonly linkedFrom?: readonly string[] | undefined;
  /** Present if the node has provisioned it. A new one, as from a restore that is under way, may yet get a volume. */
  readonly provisioned?: { readonly claim?: string | undefined; readonly isNew: boolean } | undefined;
}

export interface NodeUsage {
  readonly diskBytes: number;
  readonly freeBytes: number;
  readonly pools: readonly PoolUsage[];
  readonly paths: readonly PathUsage[];
  /** By the directory of a claim's files: the size of the volumes that `compose down --volumes` keeps in it. */
  readonly deleted: readonly PathUsage[];
  readonly pods: readonly { readonly uid: string; readonly logBytes: number; readonly scratchBytes: number }[];
  /** The images and writable layers of the container runtime. */
  readonly runtimeBytes: number;
  /** The cluster's own images and files. */
  readonly contentBytes: number;
  readonly otherBytes: number;
  /** What is left out, because its measurement has not ended. */
  readonly unmeasured: readonly string[];
}

export const usageCall: Call<UsageOrder, NodeUsage> = defineCall<UsageOrder, NodeUsage>({
  name: "df.measure",
  action: "measure the disks of other nodes",
  input: (v) => v.object({ paths: v.array(v.pipe(v.string(), v.startsWith("/"))), isPoolsOnly: v.boolean() }),
  output(v) {
    const bytes = v.pipe(v.number(), v.minValue(0), v.finite());
    const text = v.optional(v.string());
    const provisioned = v.optional(v.object({ claim: text, isNew: v.boolean() }));
    const paths = v.array(
      v.object({ path: v.string(), bytes, linkedFrom: v.optional(v.array(v.string())), provisioned }),
    );
    const pool = v.object({
      // It goes into a command.
      id: v.pipe(v.string(), v.regex(/^[\w.-]+$/)),
      claim: text,
      state: v.picklist(["used", "replaced", "unused"]),
      dataBytes: bytes,
      historyBytes: bytes,
      copyBytes: bytes,
      setAsideBytes: bytes,
      spareBytes: bytes,
      hasSetAside: v.boolean(),
      isMeasured: v.boolean(),
      livePath: text,
      seed: text,
    });
    return v.object({
      diskBytes: bytes,
      freeBytes: bytes,
      pools: v.array(pool),
      paths,
      deleted: paths,
      pods: v.array(v.object({ uid: v.string(), logBytes: bytes, scratchBytes: bytes })),
      runtimeBytes: bytes,
      contentBytes: bytes,
      otherBytes: bytes,
      unmeasured: v.array(v.string()),
    });
  },
});

import type { VolumeRecord } from "../core/record.ts";
import type { StandbyHost } from "../host.ts";
import type { Pacer } from "./pacer.ts";
import type { Pools } from "./pool.ts";

/** The directories from which restored and converted volumes are filled. */
export interface Seeds {
  /** Rejects while the directory must not be copied. */
  check(directory: string, claim: VolumeRecord["claim"]): Promise<void>;
  /** Called once the catalog no longer names the directory. */
  release(directory: string): Promise<void>;
}

/** What all volumes of a node share. */
export interface NodeContext extends StandbyHost {
  readonly pools: Pools;
  readonly seeds: Seeds;
  readonly sending: Pacer;
  readonly receiving: Pacer;
  /** Makes the controller ask for a report soon. It may be lost. */
  readonly tellController: (id: string) => void;
}

import type { VolumeRecord } from "../core/record.ts";
import type { StandbyHost } from "../host.ts";
import type { Inspector } from "./inspector.ts";
import type { Pacer } from "./pacer.ts";
import type { Pool, Pools } from "./pool.ts";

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
  /** Without it, pools are not verified. */
  readonly inspect?: ((pool: Pool) => Inspector) | undefined;
  readonly seeds: Seeds;
  readonly sending: Pacer;
  readonly receiving: Pacer;
  /** Makes the controller ask for a report soon. It may be lost. */
  readonly tellController: (id: string) => void;
}

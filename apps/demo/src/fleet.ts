/** The harness's daemons, with the whole client of a node. */
import * as harness from "@revoada/harness/daemons";
import { connectNode, type NodeClient } from "@revoada/node";

export type Daemon = harness.Daemon<NodeClient>;
export type Observed = harness.Observed<NodeClient>;

export class Fleet extends harness.Fleet<NodeClient> {
  constructor(options: harness.FleetOptions) {
    super(connectNode, options);
  }
}

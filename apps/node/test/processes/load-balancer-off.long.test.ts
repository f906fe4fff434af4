import { join } from "node:path";
import { expect, test } from "vitest";
import { Daemon, solo, stableListen, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

test("--load-balancer off is stored for the cluster, and outlasts a start without the flag", async () => {
  const folder = workspace();
  const founding = [...solo];
  for (const flags of [[...founding, ...(await stableListen()), "--load-balancer", "off"], []]) {
    const node = new Daemon(join(folder, "data"), ...flags);
    await untilReady(node);
    await expect
      .poll(() => node.ask(({ control }) => control.call("address.list", {})))
      .toMatchObject({ loadBalancer: false });
    await node.stop();
  }
});

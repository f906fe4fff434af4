import { join } from "node:path";
import { LoopDriver, loopDriverObjects, runSidecars } from "@revoada/harness/csi";
import { connectNode } from "@revoada/node";
import { Cluster } from "./cluster.ts";

/** A cluster with a storage system that all servers reach, even when they are cut off. */
export class StorageCluster extends Cluster {
  readonly driver: LoopDriver;
  #sidecars: AsyncDisposable | undefined;

  constructor(directory: string, main: string) {
    super(directory, { main });
    this.driver = new LoopDriver(join(directory, "storage"));
  }

  override async start(): Promise<void> {
    await super.start();
    for (const server of this.servers)
      await this.driver.serve({
        name: server.name,
        root: server.kubeletDirectory,
        run: (...command) => server.run(...command),
      });
    await this.servers[0].apply(...loopDriverObjects);
    this.#sidecars = runSidecars(
      this.driver,
      this.servers.map((server) => () => connectNode(server.dataDirectory)),
    );
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.#sidecars?.[Symbol.asyncDispose]();
    await super[Symbol.asyncDispose]();
    await this.driver[Symbol.asyncDispose]();
  }

  protected override async diagnosis(): Promise<string> {
    return [...this.driver.calls.slice(-10), ...this.driver.violations, await super.diagnosis()].join("\n");
  }
}

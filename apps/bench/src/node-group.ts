import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { NodeId } from "@revoada/fabric";
import type { Home, Place } from "./layers.ts";
import { TemporaryDirectory } from "./leftovers.ts";
import { Worker, type WorkerOptions } from "./processes.ts";

interface NodeModule {
  open(home: Home): Promise<Place>;
}

/** A worker that runs one node. */
export class GroupNode<Module extends NodeModule> extends Worker<Module> {
  readonly home: Home;
  place: Place = { id: "" as NodeId, addresses: ["127.0.0.1:0"] };

  constructor(module: URL, home: Home, options?: WorkerOptions) {
    super(module, options);
    this.home = home;
  }

  /** Starts the process if need be, and its transport: on the same address after a restart, so that the others find it. */
  async open(): Promise<void> {
    mkdirSync(this.home.directory, { recursive: true });
    this.start();
    const home = { listen: this.place.addresses, ...this.home };
    this.place = await (this as unknown as Worker<NodeModule>).call("open", home);
  }
}

/** Nodes that run the same module, over TLS on loopback, with their data in a temporary directory. */
export class NodeGroup<Module extends NodeModule> implements AsyncDisposable {
  readonly members: readonly GroupNode<Module>[];
  readonly #directory = new TemporaryDirectory("nodes");

  constructor(module: URL, size: number, options?: WorkerOptions) {
    this.members = Array.from({ length: size }, (_, index) => {
      const directory = join(this.#directory.path, `node-${index}`);
      return new GroupNode(module, { directory, seed: new Uint8Array(32).fill(index + 1) }, options);
    });
  }

  get places(): readonly Place[] {
    return this.members.map(({ place }) => place);
  }

  others(than: GroupNode<Module>): readonly GroupNode<Module>[] {
    return this.members.filter((member) => member !== than);
  }

  /** Works on all members at once. */
  each<Result>(work: (member: GroupNode<Module>, index: number) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.members.map(work));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.each((member) => member.kill());
    await this.#directory[Symbol.asyncDispose]();
  }
}

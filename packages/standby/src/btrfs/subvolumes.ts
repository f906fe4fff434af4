import { existsSync } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { freeBytesAt } from "@revoada/fabric/node";
import { type Backing, lacksRoom, mountFlags } from "./backing.ts";
import { btrfs, deleteTree, run } from "./tools.ts";

/** One subvolume for each pool, on an operator's file system. They share its room. */
export class Subvolumes implements Backing {
  readonly #root: string;
  readonly #directory: string;

  constructor(root: string) {
    this.#root = root;
    this.#directory = join(root, "revoada-pools");
  }

  async ids(): Promise<readonly string[]> {
    return existsSync(this.#directory) ? readdir(this.#directory) : [];
  }

  async refusal(poolBytes: number): Promise<string | undefined> {
    return (await freeBytesAt(this.#root)) > poolBytes ? undefined : lacksRoom(poolBytes, this.#root);
  }

  async create(id: string): Promise<void> {
    // The operator's mount may honour the devices and setuid programs in a volume.
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await btrfs("subvolume", "create", join(this.#directory, id));
  }

  async mount(id: string, target: string): Promise<void> {
    await run("mount", "--options", `bind,${mountFlags}`, join(this.#directory, id), target);
  }

  async grow(): Promise<void> {}

  remove(id: string): Promise<void> {
    return deleteTree(join(this.#directory, id));
  }
}

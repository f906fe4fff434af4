import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { randomUUID } from "node:crypto";
import type { ImageRecipe, Machine } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { AppCluster } from "../apps/cluster.ts";
import { publishImage } from "../apps/images.ts";
import type { ClusterOptions } from "../volumes/cluster.ts";
import type { Server } from "../volumes/server.ts";

/** A command of `revoada` that has ended. */
export interface Ended {
  readonly isSuccess: boolean;
  readonly output: string;
}

/** Where a command runs, and its words. */
export interface Command {
  readonly machine: Machine;
  readonly words: readonly string[];
}

/** A cluster with one Compose project, and a registry whose tags can move. */
export class ProjectCluster extends AppCluster {
  readonly #images: string;
  readonly #signals: readonly AbortSignal[];

  constructor(directory: string, options: ClusterOptions, recipes: (traefikImage: string) => readonly ImageRecipe[]) {
    const images = join(directory, "images");
    const buildImages = (traefikImage: string): string => {
      for (const recipe of recipes(traefikImage)) publishImage(images, recipe);
      return images;
    };
    super(directory, { ...options, buildImages });
    this.#images = images;
    this.#signals = options.signal === undefined ? [] : [options.signal];
  }

  /** Moves a tag. The former image keeps its digest, as in other registries. */
  push(recipe: ImageRecipe): void {
    const layout = join(this.#images, recipe.name.replace(":", "/"));
    if (existsSync(layout)) renameSync(layout, `${layout}-${randomUUID()}`);
    publishImage(this.#images, recipe);
  }

  /** `revoada compose`, beside the project's files on the workstation. */
  compose(...words: readonly string[]): Command {
    return { machine: this.hub, words: ["compose", ...words] };
  }

  /** `revoada backup`, on a master. */
  backup(server: Server, ...words: readonly string[]): Command {
    return { machine: server, words: ["backup", ...words, "--data-dir", server.dataDirectory] };
  }

  /** Its pid is that of the machine's service `command`. Its lines also go to `commands.log`, with their times. */
  async attempt({ machine, words }: Command, onLine?: (line: string) => void): Promise<Ended> {
    const script = 'cd "$0"; export KUBECONFIG=$0/kubeconfig; echo $$ >/run/command.pid; exec "$@" 2>&1 </dev/null';
    const child = machine.spawn(["sh", "-c", script, this.hub.directory, ...this.servers[0].program, ...words]);
    const lines: string[] = [];
    this.log(`$ revoada ${words.join(" ")}`);
    if (child.stdout !== null)
      createInterface(child.stdout).on("line", (line) => {
        lines.push(line);
        this.log(line);
        onLine?.(line);
      });
    const signal = AbortSignal.any([...this.#signals, AbortSignal.timeout(300_000)]);
    const [code] = (await once(child, "close", { signal })) as [number | null];
    return { isSuccess: code === 0, output: lines.join("\n") };
  }

  async run(command: Command): Promise<string> {
    const { isSuccess, output } = await this.attempt(command);
    if (!isSuccess) throw new Error(`revoada ${command.words.join(" ")} has failed:\n${output}`);
    return output;
  }

  log(line: string): void {
    appendFileSync(join(this.hub.directory, "commands.log"), `${new Date().toISOString()} ${line}\n`);
  }

  /** All machines see the repository, as they would a share. */
  async configureBackups(): Promise<void> {
    const password = join(this.hub.directory, "backup-password");
    writeFileSync(password, randomUUID(), { mode: 0o600 });
    const repository = join(this.hub.directory, "backups");
    await this.run(this.backup(this.servers[0], "configure", "--repository", repository, "--password-file", password));
  }

  async primary(): Promise<Server> {
    return this.named((await this.claims())[0]?.node);
  }

  leader(): Promise<Server> {
    return this.until("a leader", async () => {
      for (const server of this.healthy) {
        await using node = await connectNode(server.dataDirectory);
        const { id, consensus } = await node.status();
        if (consensus?.leader === id) return server;
      }
      return false;
    });
  }

  /** Waits until a standby has all that was written so far. */
  async untilSafe(): Promise<void> {
    const sinceMs = performance.now();
    const isCopied = async (): Promise<boolean> => {
      await sleep(500);
      const maxAgeMs = performance.now() - sinceMs;
      const [{ copies = [] } = {}] = await this.claims();
      return copies.length > 0 && copies.every(({ ageMs = Infinity }) => ageMs < maxAgeMs);
    };
    await this.until("a fresh copy", isCopied, 300_000);
  }

  pullPlug(server: Server): Promise<void> {
    this.log(`pulling the plug of ${server.name}`);
    const hasPool = readFileSync(`/proc/${server.pid}/mounts`, "utf8").includes("/standby/pools/");
    return this.strike(server, hasPool ? "power cut" : "kill");
  }

  async restorePower(): Promise<void> {
    for (const server of this.servers) if (!this.healthy.includes(server)) await this.heal(server);
    await this.untilWhole();
  }

  /** Each restore leaves pools, which would fill the disk. */
  async discardFormerPools(): Promise<void> {
    for (const server of this.healthy)
      for (const [command] of (await server.revoada("status")).matchAll(/volume discard --pool [\w-]+/g))
        await server.revoada(...command.split(" "), "--yes");
  }
}

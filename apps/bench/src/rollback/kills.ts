/** Kills the command, the leader or the primary at each step of a rollback or a restore. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ImageRecipe } from "@revoada/harness/machines";
import { ignore, messageOf } from "@revoada/utils";
import { historyGroup, type HistoryRequest } from "@revoada/workload/internal/objects";
import type { ClusterOptions } from "../volumes/cluster.ts";
import { hubAddress, type Server } from "../volumes/server.ts";
import { type Command, ProjectCluster } from "./cluster.ts";

/** What each command prints, in its order. The last step comes just after the commit. */
export const stepsOf = {
  rollback: {
    plan: "Going back to",
    hold: "rollback: stopping",
    stop: "rollback: stopping store",
    point: "rollback: keeping the present files",
    committed: "rolled back to point",
  },
  restore: {
    open: "opening the repository",
    unpack: "volume shop/data",
    copy: "copying shop/data",
    save: "saving the present resources",
    write: "writing the objects",
    committed: "stopping its pods",
  },
} as const;

export const victims = ["command", "leader", "primary"] as const;

/** One interruption. */
export interface Kill {
  readonly operation: keyof typeof stepsOf;
  readonly victim: (typeof victims)[number];
  readonly step: string;
}

const receiverPort = 8099;
/** An answer counts once it has stayed the same for this long. */
const steadyMs = 2000;

/** Each start is reported to the workstation, because a trace in the data would go back with it. */
const start = `trap exit TERM
  mkdir -p /data/records
  [ -s /data/$0 ] || echo $VERSION >/data/$0
  until timeout 3 wget -qO /dev/null --post-data "$VERSION $SETTING $(cat /data/$0)" http://${hubAddress}:${receiverPort}/; do sleep 1; done
  echo $VERSION >/data/$0.new; mv /data/$0.new /data/$0
  httpd -f -p 8080 -h /www & wait`;

const page = `#!/bin/sh
  [ -z "$QUERY_STRING" ] || touch /data/records/$QUERY_STRING
  printf 'Content-Type: text/plain\\r\\n\\r\\n'
  echo image $VERSION, setting $SETTING, data $(cat /data/web /data/store), records $(ls /data/records)`;

function image(version: number): ImageRecipe {
  return {
    name: "shop/app:latest",
    config: { Entrypoint: ["sh", "-c", start], Env: ["PATH=/bin", `VERSION=${version}`] },
    populate: (root) => {
      mkdirSync(join(root, "www/cgi-bin"), { recursive: true });
      writeFileSync(join(root, "www/cgi-bin/index.cgi"), page, { mode: 0o755 });
    },
  };
}

/** Two services whose image, setting and data each have a version. */
class Shop {
  readonly #cluster: ProjectCluster;
  #url = "";
  #version = 0;

  constructor(cluster: ProjectCluster) {
    this.#cluster = cluster;
  }

  /** Starts the next version, under the same tag, and gives it a record. Resolves with its page. */
  async update(): Promise<string> {
    const cluster = this.#cluster;
    const version = (this.#version += 1);
    const service = (name: string): object => ({
      image: "shop/app",
      command: [name],
      restart: "always",
      environment: { SETTING: `${version}` },
      volumes: ["files:/data"],
    });
    const services = {
      store: service("store"),
      web: { ...service("web"), ports: ["8080:8080"], depends_on: ["store"] },
    };
    const file = { name: "shop", services, volumes: { files: {} } };
    writeFileSync(join(cluster.hub.directory, "compose.yaml"), JSON.stringify(file));
    cluster.push(image(version));
    const output = await cluster.run(cluster.compose("up", "--pull", "always", "--max-loss", "1m"));
    assert.doesNotMatch(output, /refuse connections/);
    this.#url = /http:\/\/[\d.]+:8080/.exec(output)?.[0] ?? assert.fail(`up printed no URL:\n${output}`);
    const record = randomUUID().slice(0, 8);
    await cluster.until(`version ${version}`, async () =>
      (await this.read(record)).includes(`data ${version} ${version},`),
    );
    return this.read();
  }

  async read(newRecord = ""): Promise<string> {
    const limits = ["--connect-timeout", "1", "--max-time", "3"];
    return (await this.#cluster.hub.run("curl", "-fsS", ...limits, `${this.#url}/?${newRecord}`)).trim();
  }

  /** The page, once the cluster has nothing left to do by itself. */
  settled(): Promise<string> {
    const cluster = this.#cluster;
    const isIdle = async (): Promise<boolean> => {
      const [server = cluster.servers[0]] = cluster.healthy;
      const requests = await server.list<HistoryRequest>("HistoryRequest", historyGroup);
      return requests.every(({ status }) => status?.phase === "Succeeded" || status?.phase === "Failed");
    };
    return cluster.until("the app to answer", async () => {
      await sleep(400);
      const first = await this.read();
      await sleep(steadyMs);
      return (await isIdle()) && (await this.read()) === first && first;
    });
  }

  /** The versions of the image, the setting and the data at each start of a container. */
  starts(): readonly string[] {
    const lines = readFileSync(join(this.#cluster.hub.directory, "receiver.log"), "utf8").split("\n").slice(0, -1);
    return lines.map((line) => (JSON.parse(line) as { body: string }).body);
  }
}

interface Stage {
  readonly cluster: ProjectCluster;
  readonly shop: Shop;
  /** The page of the backup, and of the point before each update. */
  readonly earlier: string;
}

function commandOf(cluster: ProjectCluster, { operation }: Kill, spared: Server | undefined): Command {
  if (operation === "rollback") return cluster.compose("rollback", "--yes");
  const master = cluster.servers.find((server) => server !== spared) ?? cluster.servers[0];
  return cluster.backup(master, "restore", "latest", "--namespace", "shop", "--replace", "--yes");
}

async function play({ cluster, shop, earlier }: Stage, kill: Kill): Promise<string> {
  const later = await shop.update();
  await cluster.untilSafe();
  const knownStarts = shop.starts().length;
  const machine = kill.victim === "command" ? undefined : await cluster[kill.victim]();
  const command = commandOf(cluster, kill, machine);

  // A command does not print a step that was over too soon. The next one then stands in.
  const steps = Object.entries(stepsOf[kill.operation]);
  const texts = steps.slice(steps.findIndex(([name]) => name === kill.step)).map(([, text]) => text);
  let struck: { readonly line: string; readonly atMs: number; readonly done: Promise<unknown> } | undefined;
  const { isSuccess, output } = await cluster.attempt(command, (line) => {
    if (struck !== undefined || !texts.some((text) => line.startsWith(text))) return;
    const done = machine === undefined ? command.machine.signalService("command", "KILL") : cluster.pullPlug(machine);
    struck = { line, atMs: performance.now(), done };
    done.catch(ignore("it is awaited once the command has ended"));
  });
  assert.ok(struck, `the command did not reach the step:\n${output}`);
  await struck.done;

  const found = await shop.settled();
  const settledS = Math.round((performance.now() - struck.atMs - steadyMs) / 1000);
  const isDone = isSuccess || kill.step === "committed";
  assert.ok(found === earlier || (found === later && !isDone), `the app has "${found}" after:\n${output}`);
  await cluster.run(command);
  assert.equal(await shop.read(), earlier, "after the repeated command");
  await cluster.restorePower();
  assert.equal(await shop.settled(), earlier, "once all machines are back");
  const mixed = shop.starts().filter((versions, at) => at >= knownStarts && new Set(versions.split(" ")).size > 1);
  assert.deepEqual(mixed, [], "containers have started with a mix of versions (image, setting, data)");
  const ending = isSuccess ? "succeeded" : `ended with "${output.split("\n").at(-1)}"`;
  const state = `wholly ${found === earlier ? "after" : "before"} within ${settledS} s`;
  return `at "${struck.line}": ${state}${machine === undefined ? "" : `; the command ${ending}`}`;
}

/** Plays all kills on one cluster. Rejects if one goes wrong, and also leaves the others out unless the app can be brought back. */
export async function runKills(
  directory: string,
  options: ClusterOptions,
  kills: ReadonlyMap<string, Kill>,
  say: (line: string) => void,
): Promise<void> {
  await using cluster = new ProjectCluster(directory, options, () => []);
  await cluster.start();
  const receiver = join(import.meta.dirname, "../home/receiver-main.ts");
  await cluster.hub.startService("receiver", [process.execPath, receiver, hubAddress, String(receiverPort)]);
  await cluster.configureBackups();
  const shop = new Shop(cluster);
  const earlier = await shop.update();
  await cluster.run(cluster.backup(cluster.servers[0], "create"));
  const failed: string[] = [];
  for (const [name, kill] of kills) {
    cluster.log(name);
    try {
      say(`${name} ${await play({ cluster, shop, earlier }, kill)}`);
    } catch (error) {
      options.signal?.throwIfAborted();
      failed.push(name);
      say(`WRONG: ${name}: ${messageOf(error)}`);
      await cluster.restorePower();
      await cluster.run(commandOf(cluster, { ...kill, operation: "restore" }, undefined));
    }
    await cluster.discardFormerPools();
  }
  if (failed.length > 0) throw new Error(`these kills went wrong: ${failed.join(", ")}`);
}

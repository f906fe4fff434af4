import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { prescribedDatacenter } from "@revoada/fabric";
import { closely, until } from "@revoada/harness";
import { Daemons } from "../faces/daemons.ts";
import type { Fleet } from "../fleet.ts";
import { ApiClient } from "../k8s/api-client.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Cluster } from "./cluster.ts";
import type * as Workers from "./revoada-workers.ts";
import { expiryMessage } from "./session-watch.ts";

const datacenter = prescribedDatacenter();

/** All timings are those of `datacenter`. Its five voters would leave a small machine no time for the workers. */
const strategy = { ...datacenter, name: "scale", consensus: { ...datacenter.consensus, quorumSize: 3 } };

/** Returns a function that names the masters whose session has ended since its previous call. */
function followExpiries({ daemons }: Fleet): () => readonly string[] {
  const lengths = new Map<string, number>();
  return () =>
    daemons.flatMap(({ name, logFile }) => {
      const log = readFileSync(logFile, "utf8");
      const hasEnded = log.includes(expiryMessage, lengths.get(name));
      lengths.set(name, log.length);
      return hasEnded ? name : [];
    });
}

/** Three daemons that serve the Kubernetes API, and workers that join them with a worker token. */
export async function startRevoada(
  count: number,
  stack: AsyncDisposableStack,
): Promise<Cluster & { readonly fleet: Fleet }> {
  const directory = stack.use(new TemporaryDirectory("scale")).path;
  const strategyFile = join(directory, "strategy.json");
  writeFileSync(strategyFile, JSON.stringify(strategy));
  const daemons = stack.use(new Daemons(directory, ["--face", "kubernetes?listen=127.0.0.1:0"], strategyFile));
  const { fleet } = daemons;
  await daemons.form();
  const token = await fleet.founder.ask((node) => node.createToken({ role: "worker", uses: count }));
  const workers = stack.use(new Worker<typeof Workers>(new URL("./revoada-workers.ts", import.meta.url)));
  const { version, members } = await fleet.founder.status();
  const masters = members.map(({ id, addresses }) => ({ id, addresses }));
  // Each call has its own deadline.
  await workers.call("admit", count, { token, masters, version, directory, strategy });
  await workers.call("startGossip", masters.length + count);
  await workers.call("startAgents");
  await fleet.whole({ alive: fleet.daemons.length + count });
  const holder = await until(
    "a holder of the controllers",
    async () => {
      const { duties } = await fleet.founder.status();
      return fleet.daemons.find(({ id }) => duties.some(({ duty, nodes }) => duty === "workloads" && nodes[0] === id));
    },
    closely(60_000),
  );
  const survivor = fleet.daemons.find((daemon) => daemon !== holder) ?? holder;
  const expiredMasters = followExpiries(fleet);
  let alive = fleet.daemons.length + count;
  return {
    api: stack.use(
      new ApiClient(await until("the API", () => survivor.ask((node) => node.kubeconfig()), closely(60_000))),
    ),
    controlPlane: await daemons.members(),
    workers,
    fleet,
    loseWorker(name) {
      alive -= 1;
      return workers.call("kill", name);
    },
    killControllers: () => holder.kill(),
    async silenceLeader() {
      await fleet.restart(holder);
      const { daemon } = await fleet.whole({ alive });
      daemon.signal("SIGSTOP");
    },
    untilDecoded: () => workers.call("untilDecoded"),
    async reportSessions() {
      const report = await workers.call("reportSessions");
      return { ...report, ended: [...report.ended, ...expiredMasters()] };
    },
  };
}

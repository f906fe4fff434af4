import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildImage } from "@revoada/harness/machines";
import { connectNode } from "@revoada/node";
import { type Instance, type Prediction, type Program, programManifests } from "@revoada/simulation";
import { parseQuantity } from "@revoada/utils";
import type { Node } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { StandbyCluster } from "../standby/cluster.ts";
import type { Server } from "../volumes/server.ts";

export const importedImage = "revoada.internal/shop:release";
const nobody = 65_534;

/** Each program sleeps for a time of its own, by which its processes are found. */
function secondsOf({ name }: Program): string {
  return name.replace("app-", "10000");
}

/** Empty for a process or a group that has just ended. */
function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (existsSync(path)) throw error;
    return "";
  }
}

/** A paused pod keeps its processes, but does nothing. */
function isFrozen({ pid }: Server, id: string): boolean {
  const [, group] = /^0::(.*)$/m.exec(textOf(join("/proc", String(pid), "root", `proc/${id}/cgroup`))) ?? [];
  const roots = ["/sys/fs/cgroup", "/sys/fs/cgroup/unified"];
  return group !== undefined && roots.some((root) => textOf(join(root, group, "cgroup.events")).includes("frozen 1"));
}

function isUnschedulable({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === "PodScheduled" && one.status === "False") === true;
}

/** Three machines whose programs are observed through the kernel, and not through the cluster. */
export class ObservedCluster extends StandbyCluster {
  get #first(): Server {
    return this.healthy[0] ?? this.servers[0];
  }

  running(programs: readonly Program[]): readonly Instance[] {
    return this.healthy.flatMap((server) =>
      programs.flatMap((program) =>
        server
          .pidsOf("sleep", secondsOf(program))
          .filter((id) => !isFrozen(server, id))
          .map((id) => ({ id, machine: server.name, program: program.name })),
      ),
    );
  }

  /** Waits until all agents have registered. The machines share the host's memory. */
  memoryBytes(): Promise<number> {
    return this.until("three agents", async () => {
      const nodes = await this.#first.list<Node>("Node");
      const sizes = nodes.flatMap(({ status }) => parseQuantity(status?.allocatable?.["memory"]) || []);
      return sizes.length === this.servers.length && Math.min(...sizes);
    });
  }

  /** Without an image, it runs as processes. */
  async deploy(program: Program, image?: string): Promise<void> {
    const hasVolume = program.claims !== undefined;
    const container = {
      command: ["sh", "-ec", `${hasVolume ? "date >>/data/starts;" : ""} exec sleep ${secondsOf(program)}`],
      ...(hasVolume && { volumeMounts: [{ name: "data0", mountPath: "/data" }] }),
      ...(image !== undefined && { image }),
    };
    const pod = { ...program.pod, securityContext: { runAsUser: nobody, fsGroup: nobody } };
    await this.#first.apply(...programManifests({ ...program, pod }, container));
  }

  /** Points the tag of {@link importedImage} at new bytes. */
  async publish(version: number, server: Server): Promise<void> {
    const archive = join(this.hub.directory, `shop-${version}.tar`);
    const populate = (root: string): void => writeFileSync(join(root, "version"), String(version));
    buildImage(archive, { name: importedImage, populate });
    await this.until("the import", () => server.revoada("image", "import", archive));
  }

  /** The version of the image that a container runs. */
  versionOf({ machine, id }: Instance): Promise<string> {
    return this.named(machine).run("cat", join("/proc", id, "root", "version"));
  }

  /** Waits until each pod runs or fits nowhere, and each volume in use has its copies. */
  async untilSettled(programs: readonly Program[]): Promise<void> {
    await this.until("the programs", async () => {
      const before = JSON.stringify(this.running(programs));
      await sleep(2_000);
      const pods = await this.#first.list<Pod>("Pod");
      const copies = (await this.claims()).flatMap((claim) => claim.copies ?? []);
      return (
        programs.every(({ name }) => pods.some(({ metadata }) => metadata.labels?.["app"] === name)) &&
        pods.every((pod) => isPodReady(pod) || isUnschedulable(pod)) &&
        copies.every(({ ageMs }) => ageMs !== undefined) &&
        JSON.stringify(this.running(programs)) === before
      );
    });
  }

  async predict(victim: Server): Promise<Prediction> {
    await using node = await connectNode(this.#first.dataDirectory);
    const answer: unknown = await node.control.call("what-if", { nodes: [victim.name] }, { timeoutMs: 60_000 });
    return (answer as readonly [Prediction])[0];
  }

  /** True if one of a few writes is committed. */
  async hasQuorum(): Promise<boolean> {
    const probe = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "probe", namespace: "default" } };
    for (const server of this.healthy) {
      const [write] = await Promise.allSettled([server.apply(probe)]);
      if (write.status === "fulfilled") return true;
    }
    return false;
  }

  /** The objects that explain why a pod waits. */
  async describe(): Promise<string> {
    const lists = await Promise.all(["Pod", "Node", "PersistentVolume", "Event"].map((kind) => this.#first.list(kind)));
    return JSON.stringify([...lists, await this.claims(), await this.incidents()], undefined, 2);
  }
}

import { type ObjectCatalog, prescribedHomelab, prescribedSolo } from "@revoada/fabric";
import { jsonObjectCodec, type SeededRandom } from "@revoada/fabric/memory";
import { objectCatalog, updateObject } from "@revoada/fabric/objects";
import type { Prediction } from "@revoada/what-if";
import { predict, takeSnapshot } from "@revoada/what-if/internal";
import { type Node, refOf, valueOf } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { Storage } from "../standby/storage.ts";
import { cutPath } from "../workloads/chaos.ts";
import { type DaemonParts, type MachineSpec, memoryReserveBytes } from "../workloads/machine.ts";
import { noWorkloadTotals } from "../workloads/totals.ts";
import { WorkloadWorld } from "../workloads/world.ts";
import type { Instance } from "./judge.ts";
import { maxLossMs, programManifests, sharedManifests } from "./manifests.ts";
import { drawPlan, labelsOf, type Plan, type PlannedMachine, weaknesses } from "./plan.ts";
import { deletedConfigName, type Program } from "./programs.ts";

const commonImage = "example.org/app:1";
const settleMs = 8_000;

/** One program on a standby volume becomes the writer, whose lost writes `Storage` measures. */
function withWriter(plan: Plan): Plan {
  const isWriter = ({ trait, kind }: Program): boolean => trait === "standbyVolume" && kind === "StatefulSet";
  return { ...plan, programs: plan.programs.map((one) => (isWriter(one) ? { ...one, name: "vault" } : one)) };
}

function labelled(node: Node, machine: PlannedMachine): Node {
  return { ...node, metadata: { ...node.metadata, labels: { ...node.metadata.labels, ...labelsOf(machine) } } };
}

/** A node that keeps its pods, and takes no more. */
function closed(node: Node, by: "cordons" | "taints"): Node {
  const taints = [...(node.spec?.taints ?? []), { key: "example.org/reserved", effect: "NoSchedule" as const }];
  return { ...node, spec: { ...node.spec, ...(by === "cordons" ? { unschedulable: true } : { taints }) } };
}

/** A random cluster in the world of the workload simulation. */
export class RandomCluster {
  readonly plan: Plan;
  readonly world: WorkloadWorld;
  readonly storage: Storage;
  readonly #random: SeededRandom;
  readonly #objects: ObjectCatalog;
  readonly #hasContainers: boolean;
  readonly #daemons = new Map<string, DaemonParts>();
  /** Programs grow once they are placed, as far as their machines allow. */
  #grownShare = 0;

  constructor(random: SeededRandom, directory: string) {
    const weakness = random.chance(0.5) ? random.pick(weaknesses) : undefined;
    const names = Array.from({ length: random.pick([3, 3, 3, 4, 5]) }, (_, index) => `node-${index + 1}`);
    this.#random = random;
    this.plan = withWriter(drawPlan(random, { names, memoryBytes: 8 * 2 ** 30, weakness, without: [] }));
    this.#hasContainers = weakness === "missingRuntime" || this.plan.programs.some(({ container }) => container?.image);
    this.world = new WorkloadWorld({ random, totals: noWorkloadTotals(), directory, machines: this.#drawMachines() });
    this.world.isCalm = true;
    this.storage = new Storage(this.world);
    this.#objects = objectCatalog(this.world.operator.catalog, jsonObjectCodec());
    this.world.startVolumes = (parts) => {
      this.#daemons.set(parts.name, parts);
      return this.storage.start(parts);
    };
  }

  get running(): readonly Instance[] {
    return this.plan.machines.flatMap(({ name: machine }) =>
      this.world.monitor.pods([machine]).map((id) => ({ machine, id, program: this.#programOf(id)?.name ?? id })),
    );
  }

  /** Starts the programs and then weakens the cluster. Resolves with the machines that are to die. */
  async prepare(): Promise<readonly string[]> {
    const { world, plan } = this;
    await world.boot();
    await world.pass(2_000);
    for (const machine of plan.machines) await this.#changeNode(machine.name, (node) => labelled(node, machine));
    await this.#apply(sharedManifests(plan.copies));
    const late = plan.programs.find(({ trait }) => plan.weakness === "firstSeconds" && trait === "standbyVolume");
    for (const program of plan.programs) if (program !== late) await this.#apply(this.#manifestsOf(program));
    await world.pass(settleMs);
    if (plan.weakness === "earlierLoss") {
      this.#random.pick(world.members).powerOff();
      await world.pass(50_000);
    }
    const ref = { kind: "ConfigMap", namespace: "default", name: deletedConfigName };
    await world.do(() => this.#objects.write({ writes: [{ type: "delete", ref }] }));
    this.#grow();
    return late === undefined ? this.#weaken() : this.#startLate(late);
  }

  /** Asks the leader. Only the reports on standby volumes take time. */
  async predict(lost: readonly string[]): Promise<Prediction> {
    const { log, time, network } = this.world;
    const { name, nodes, clock } = this.#daemons.get(log.leader?.name ?? "") as DaemonParts;
    const objects = objectCatalog(log.reader, jsonObjectCodec());
    const { peers } = await this.storage.nodeOn(name);
    const taking = takeSnapshot({
      catalog: log.reader,
      objects,
      nodes,
      clock,
      strategy: network.masters.length === 1 ? prescribedSolo() : prescribedHomelab(),
      usage: await this.#usage(objects),
      standbyReports: (names, record) => peers.reports(names, record),
    });
    const [prediction] = await predict(await time.run(taking), [lost], { codec: jsonObjectCodec() });
    return prediction as Prediction;
  }

  #drawMachines(): readonly MachineSpec[] {
    const { machines, programs, weakness } = this.plan;
    const random = this.#random;
    const voters = weakness === "oneVoter" ? 1 : random.pick([3, machines.length === 5 ? 5 : 3]);
    const rare = programs.flatMap(({ container }) => container?.image ?? []);
    const usedBytesOf = (pod: string): number => 2 ** 20 + this.#grownShare * (this.#programOf(pod)?.usedBytes ?? 0);
    return machines.map(({ name, zone }, index) => {
      const hasContainers = this.#hasContainers && (weakness !== "missingRuntime" || index === 0 || random.chance(0.3));
      const images = hasContainers ? new Set([commonImage, ...(random.chance(0.5) ? rare : [])]) : undefined;
      return { name, zone, isMaster: index < voters, memoryGiB: random.pick([4, 8, 8]), images, usedBytesOf };
    });
  }

  #grow(): void {
    this.#grownShare = 1;
    while (this.world.members.some(({ availableBytes }) => availableBytes < 2 ** 29)) this.#grownShare /= 2;
  }

  async #weaken(): Promise<readonly string[]> {
    const { world } = this;
    const { machines, weakness } = this.plan;
    const random = this.#random;
    const alive = world.members.filter(({ isOn }) => isOn).map(({ name }) => name);
    const victim = random.pick([random.pick(alive), ...this.running.map(({ machine }) => machine)]);
    if (weakness === "cordons" || weakness === "taints")
      for (const name of alive) if (random.chance(0.7)) await this.#changeNode(name, (node) => closed(node, weakness));
    if (weakness === "cutPath") await this.#cutVoters();
    this.storage.links.blocksCopies = weakness === "staleCopies";
    await world.pass(1_000 + random.below(weakness === "staleCopies" ? 1.5 * maxLossMs : 5_000));
    if (weakness !== "wholeZone") return [victim];
    return machines.filter(({ zone }) => zone === world.machine(victim).spec.zone).map(({ name }) => name);
  }

  /** The leader hands over if it is one of the pair. */
  async #cutVoters(): Promise<void> {
    const [one = "", other = ""] = this.#random.shuffle(this.world.network.masters);
    cutPath(this.world, one, other);
    await this.world.pass(15_000);
  }

  /** Its machine dies around the time of the first copy. */
  async #startLate(program: Program): Promise<readonly string[]> {
    const home = (): string | undefined => this.running.find((one) => one.program === program.name)?.machine;
    const delayMs = this.#random.below(this.#random.pick([100, 1_000, 5_000]));
    await this.#apply(this.#manifestsOf(program));
    for (let waitedMs = 0; home() === undefined && waitedMs < settleMs; waitedMs += 20) await this.world.pass(20);
    await this.world.pass(1 + delayMs);
    return [home() ?? "node-1"];
  }

  async #usage(objects: ObjectCatalog): Promise<NonNullable<Parameters<typeof takeSnapshot>[0]["usage"]>> {
    const all = (await objects.list({ kind: "Pod" })).items.map((item) => objectOf<Pod>(item).metadata);
    const machines = this.world.members.filter(({ isOn }) => isOn);
    return new Map(
      machines.map(({ name, availableBytes, spec }) => {
        const own = all.filter((pod) => this.world.runs(pod.name, name));
        const pods = new Map(own.map((pod) => [pod.uid ?? "", spec.usedBytesOf?.(pod.name) ?? 0]));
        return [name, { availableBytes: availableBytes - memoryReserveBytes, pods }];
      }),
    );
  }

  #programOf(pod: string): Program | undefined {
    return this.plan.programs.find(({ name }) => pod.startsWith(`${name}-`));
  }

  #manifestsOf(program: Program): readonly KubernetesObject[] {
    return programManifests(program, this.#hasContainers ? { image: commonImage } : { command: ["app"] });
  }

  #apply(objects: readonly KubernetesObject[]): Promise<void> {
    const writes = objects.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) }) as const);
    return this.world.do(() => this.#objects.write({ writes }));
  }

  #changeNode(name: string, change: (node: Node) => Node): Promise<void> {
    return this.world.do(() =>
      updateObject(this.#objects, { kind: "Node", name }, (stored) =>
        stored === undefined ? "keep" : valueOf(change(objectOf<Node>(stored))),
      ),
    );
  }
}

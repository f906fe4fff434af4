import { virtualClock } from "@revoada/fabric/memory";
import { Cluster } from "./cluster.ts";
import { readyNode } from "./jobs.ts";

export const nodeId = (name: string) => [8, 4, 4, 4, 12].map((length) => name.repeat(length)).join("-");

/** A cluster in virtual time, in which the test reports what the tasks do. */
export class Simulated extends Cluster {
  readonly clock;

  constructor() {
    const clock = virtualClock();
    super(clock);
    this.clock = clock;
  }

  addNode = (name: string, labels = {}) => this.store(readyNode(name, name.repeat(64), labels));

  async live(id = "web"): Promise<any[]> {
    return (await this.get(`job/${id}/allocations`)).filter(
      (one: any) => one.DesiredStatus === "run" && ["pending", "running"].includes(one.ClientStatus),
    );
  }

  async liveValues(field: string, id = "web") {
    return (await this.live(id))
      .map((one) => String(one[field]))
      .sort()
      .join("");
  }

  async report(id: string, State: string, Failed = false, StartedAt: string | null = null) {
    const pod = (await this.objects("Pod")).find(({ metadata }) => metadata.uid === id);
    const report = JSON.stringify({
      tasks: { t: { State, Failed, StartedAt, Restarts: 0, Events: [] } },
      checksPass: true,
    });
    await this.store({
      ...pod,
      metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, "nomad.revoada.dev/report": report } },
    });
  }

  async pass(seconds: number) {
    this.clock.advance(seconds * 1000);
    await this.settle();
  }

  /** Starts and stops tasks as the scheduler asked, and waits for the default `min_healthy_time`. */
  async step() {
    for (const { ID, DesiredStatus, ClientStatus } of await this.get("allocations"))
      if (["pending", "running"].includes(ClientStatus))
        await this.report(ID, DesiredStatus === "run" ? "running" : "dead");
    await this.pass(10);
  }
}

export async function cluster(nodes = "ab", running?: object) {
  const made = await new Simulated().start();
  for (const name of nodes) await made.addNode(name, { "meta.nomad.revoada.dev/rack": name === "a" ? "1" : "2" });
  if (running !== undefined) await made.run(running);
  await made.step();
  return made;
}

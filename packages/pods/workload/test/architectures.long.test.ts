import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { nodeOfClaim } from "../src/contract/local-volume.ts";
import { workerAnnotation } from "../src/contract/pod-marks.ts";
import { foreignImage, refusedRequests } from "../src/core/images/platforms.ts";
import { whyNotOn } from "../src/core/scheduler/fit.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import { stateOfPod } from "../src/programs/pod-state.ts";
import type { DaemonSet, Deployment } from "../src/types/apps.ts";
import type { Event, Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, type TestNode } from "./support.ts";
import { claim, volumes } from "./support/storage.ts";
import { VirtualRegistry } from "./support/virtual-images.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

/** The board comes first in the alphabet, so it wins all ties. */
const mixed = [{ name: "board", architecture: "arm64" }, { name: "one" }, { name: "two" }];
const intel = "registry.test/intel:1";
const arm = "registry.test/arm:1";
const both = "registry.test/both:1";
const exotic = "registry.test/exotic:1";

const specOf = (image: string, more: object = {}) => ({
  containers: [{ name: "main", image }],
  automountServiceAccountToken: false,
  ...more,
});
const shop = (image: string, more: object = {}, replicas = 1) =>
  deployment("shop", replicas, { pod: specOf(image, more) });
const barePod = (name: string, spec: object): any => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "default" },
  spec,
});
const localClaim = () => claim("data", { storageClassName: "local-path" });

class Machines extends VirtualMachines {
  declare readonly registry: VirtualRegistry;

  constructor(nodes: readonly TestNode[] = mixed) {
    super(nodes, { registry: new VirtualRegistry() });
    this.registry.tags.set(intel, 1).set(arm, 2).set(both, 3).set(exotic, 4);
    this.registry.platforms.set(1, ["amd64"]).set(2, ["arm64"]).set(4, ["s390x"]);
  }

  async start(...objects: readonly any[]): Promise<void> {
    await this.takeDuty();
    const hasAnswered = ({ metadata }: Node) => metadata.annotations?.["revoada.dev/pulled-images"];
    await this.wait(async () => (await this.list<Node>("Node")).filter(hasAnswered).length === this.machines.size);
    for (const object of objects) await this.apply(object);
  }

  wait(holds: () => unknown, withinMs = 120_000): Promise<number> {
    return this.until(async () => Boolean(await holds()), { stepMs: Math.max(250, withinMs / 500), withinMs });
  }

  async pods(): Promise<Pod[]> {
    return (await this.list<Pod>("Pod")).filter(isPodActive);
  }

  /** Waits until there are just so many pods, all ready, and gives their nodes. */
  async homes(count = 1, accept: (pod: Pod) => boolean = () => true, withinMs?: number): Promise<string[]> {
    const isDone = (pods: Pod[]) => pods.length === count && pods.every((pod) => isPodReady(pod) && accept(pod));
    await this.wait(async () => isDone(await this.pods()), withinMs);
    return (await this.pods()).map(({ spec }) => spec.nodeName!).toSorted();
  }

  /** Waits until the only pod cannot start, and gives the cause. */
  async blocked(): Promise<string> {
    const states = async () => (await this.pods()).map(stateOfPod).filter(({ phase }) => phase === "blocked");
    await this.wait(async () => (await states()).length);
    return (await states())[0]!.text;
  }

  /** The nodes that any pod was ever bound to. */
  async bindings(): Promise<string[]> {
    const nodes = new Set<string>();
    await this.replay((objects) => {
      for (const one of objects.values()) if (one.kind === "Pod") nodes.add((one as Pod).spec.nodeName ?? "");
    });
    return [...nodes].filter(Boolean).toSorted();
  }

  async events(reason: string): Promise<string[]> {
    return (await this.list<Event>("Event")).filter((one) => one.reason === reason).map(({ message }) => message!);
  }

  async refuses(name: string): Promise<boolean> {
    const [pod] = await this.pods();
    return foreignImage(pod!, (await this.get<Node>({ kind: "Node", name }))!, { get: () => undefined }) !== undefined;
  }

  async requests(): Promise<string> {
    const nodes = await this.list<Node>("Node");
    return nodes.map(({ metadata }) => metadata.annotations?.["revoada.dev/wanted-images"] ?? "").join("");
  }

  setRegistry(isOn: boolean): void {
    for (const name of this.machines.keys()) this.registry.unreachableFrom[isOn ? "delete" : "add"](name);
  }
}

describe("a new pod", () => {
  test.for([
    [intel, ["one", "one", "two", "two"]],
    [arm, ["board", "board", "board", "board"]],
    [both, ["board", "board", "one", "two"]],
  ] as const)("of %s is bound only to %j, without a warning", async ([image, homes]) => {
    await using cluster = new Machines();
    await cluster.start(shop(image, {}, 4));
    expect(await cluster.homes(4)).toEqual(homes);
    expect(await cluster.bindings()).toEqual([...new Set(homes)]);
    expect(await cluster.events("FailedScheduling")).toEqual([]);
  });

  test("needs a machine that runs its init container too", async () => {
    await using cluster = new Machines();
    const initContainers = [{ name: "init", image: intel, restartPolicy: "Always" }];
    await cluster.start(shop(both, { initContainers }));
    expect(await cluster.homes()).toEqual(["one"]);
  });

  test("binds no local volume while the registry is off, and then binds it to a fitting machine", async () => {
    await using cluster = new Machines();
    cluster.setRegistry(false);
    await cluster.start(localClaim(), shop(intel, { volumes }));
    expect(await cluster.blocked()).toBe("unreachable (on node board)");
    cluster.setRegistry(true);
    expect(await cluster.homes()).toEqual(["one"]);
    expect((await cluster.list<any>("PersistentVolumeClaim")).map(nodeOfClaim)).toEqual(["one"]);
  });

  test("takes a shared local volume to a machine that suits the other pod too", async () => {
    await using cluster = new Machines();
    await cluster.start(
      barePod("a", specOf(both, { volumes })),
      barePod("b", specOf(intel, { volumes })),
      localClaim(),
    );
    expect(await cluster.homes(2)).toEqual(["one", "one"]);
  });

  test("that was bound while the registry was off moves once its machine turns out wrong", async () => {
    await using cluster = new Machines();
    cluster.setRegistry(false);
    await cluster.start(shop(intel));
    await cluster.blocked();
    expect(await cluster.bindings()).toEqual(["board"]);
    cluster.setRegistry(true);
    expect(await cluster.homes()).toEqual(["one"]);
    expect(await cluster.events("WrongArchitecture")).toHaveLength(1);
  });

  test("that was bound unchecked moves once its image without an index has crashed there", async () => {
    await using cluster = new Machines();
    cluster.registry.versionsWithoutIndex.add(1);
    const board = cluster.machine("board");
    board.images!.architectures.add("amd64");
    await cluster.start(shop(intel));
    expect(await cluster.homes()).toEqual(["board"]);
    board.images!.architectures.delete("amd64");
    const [pod] = await cluster.pods();
    const uid = pod!.metadata.uid!;
    await cluster.wait(async () => {
      board.runtime.finish(uid, "main", 1);
      return (await cluster.pods()).every(({ metadata }) => metadata.uid !== uid);
    });
    expect(await cluster.homes(1, ({ spec }) => spec.nodeName !== "board")).toEqual(["one"]);
  });

  test("that fits nowhere says why, and starts once the tag gains a platform", async () => {
    await using cluster = new Machines();
    await cluster.start(shop(exotic));
    const message = `0/3 nodes are available: 3 node(s) couldn't run the architecture of image "${exotic}".`;
    expect(await cluster.blocked()).toBe(message);
    expect(await cluster.events("FailedScheduling")).toEqual([message]);
    cluster.registry.tags.set(exotic, 1);
    expect(await cluster.homes()).not.toEqual(["board"]);
  });

  test("goes to a machine with an emulator, although another of its architecture has refused", async () => {
    await using cluster = new Machines();
    cluster.machine("two").images!.architectures.add("s390x");
    await cluster.start(shop(exotic));
    expect(await cluster.homes()).toEqual(["two"]);
  });

  test.for([
    { nodeName: "board" },
    { nodeSelector: { "kubernetes.io/hostname": "board" } },
    { nodeSelector: { "kubernetes.io/arch": "arm64" } },
  ])("with %j goes where it is told, and stays with the cause", async (choice) => {
    await using cluster = new Machines();
    await cluster.start(shop(intel, choice));
    expect(await cluster.blocked()).toMatch(/^the image is not built for this machine's architecture/);
    const [first] = await cluster.pods();
    await cluster.clock.advanceAsync(30_000);
    expect((await cluster.pods()).map(({ metadata }) => metadata.uid)).toEqual([first!.metadata.uid]);
  });

  test("asks no node in a cluster of one architecture", async () => {
    await using cluster = new Machines([{ name: "one" }, { name: "two" }]);
    await cluster.start(shop(arm));
    expect(await cluster.blocked()).toMatch(/^the image is not built for/);
    let text = "";
    await cluster.replay((objects) => (text += JSON.stringify([...objects.values()])));
    expect(text).not.toMatch(/checksPlatform|WaitingForImage/);
  });
});

describe("a running program", () => {
  test("fails over past the board, also with the registry off", async () => {
    await using cluster = new Machines();
    await cluster.start(shop(intel));
    await cluster.homes();
    await cluster.wait(() => cluster.machine("two").images!.held.size);
    await cluster.wait(() => cluster.refuses("board"));
    cluster.setRegistry(false);
    await cluster.clock.advanceAsync(60_000);
    cluster.machine("one").powerOff();
    expect(await cluster.homes(1, ({ spec }) => spec.nodeName !== "one")).toEqual(["two"]);
    expect(await cluster.bindings()).toEqual(["one", "two"]);
  });

  test("with a multi-platform image fails over to the other architecture under its digest", async () => {
    await using cluster = new Machines(mixed.slice(0, 2));
    await cluster.start(shop(both));
    expect(await cluster.homes()).toEqual(["board"]);
    cluster.registry.tags.set(both, 2);
    cluster.machine("board").powerOff();
    expect(await cluster.homes(1, ({ spec }) => spec.nodeName !== "board")).toEqual(["one"]);
    expect(cluster.registry.starts).toEqual(["main 3", "main 3"]);
  });

  test("with a local volume is known not to fit on the board, before anyone moves it there", async () => {
    await using cluster = new Machines([{ name: "one" }, { name: "pi", architecture: "arm64" }]);
    await cluster.start(localClaim(), shop(intel, { volumes }));
    expect(await cluster.homes()).toEqual(["one"]);
    await cluster.wait(() => cluster.refuses("pi"));
    const around = { nodes: await cluster.list<Node>("Node"), others: [], index: { get: () => undefined } };
    expect(whyNotOn("pi", await cluster.pods(), around)).toContain(`couldn't run the architecture of image "${intel}"`);
  });

  test("costs no write at rest, and leaves no request behind", async () => {
    await using cluster = new Machines();
    await cluster.start(shop(intel));
    await cluster.homes();
    await cluster.clock.advanceAsync(40_000);
    const versions = async () => (await cluster.list<Node>("Node")).map(({ metadata }) => metadata);
    const before = await versions();
    await cluster.clock.advanceAsync(200_000);
    expect(await versions()).toEqual(before);
    await cluster.apply(shop(intel, {}, 0));
    await cluster.wait(async () => (await cluster.requests()) === "");
  });

  test("that must pull first is updated on another machine, if its own cannot run the new image", async () => {
    await using cluster = new Machines();
    const singleton = (image: string): any => {
      const { spec, ...object } = shop(image) as any;
      const metadata = { ...spec.template.metadata, annotations: { "revoada.dev/singleton": "true" } };
      return { ...object, spec: { ...spec, template: { ...spec.template, metadata } } };
    };
    await cluster.start(singleton(both));
    expect(await cluster.homes()).toEqual(["board"]);
    await cluster.apply(singleton(exotic));
    const pulled = async () =>
      conditionOf(
        (await cluster.get<Deployment>(refOfDeployment("shop")))?.status?.conditions,
        "revoada.dev/ImagesPulled",
      );
    await cluster.wait(async () => (await pulled())?.reason === "ErrImagePull");
    expect(await cluster.homes()).toEqual(["board"]);
    await cluster.apply(singleton(intel));
    expect(await cluster.homes(1, ({ spec }) => spec.containers[0]?.image === intel)).toEqual(["one"]);
  });
});

test.for([true, false])(
  "a DaemonSet skips the board until its tag gains the platform (registry on: %s)",
  async (isOn) => {
    await using cluster = new Machines();
    const labels = { app: "agent" };
    const ref = { group: "apps", kind: "DaemonSet", namespace: "default", name: "agent" };
    cluster.setRegistry(isOn);
    await cluster.start({
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { name: "agent", namespace: "default" },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: specOf(intel) } },
    });
    if (!isOn) await cluster.blocked();
    cluster.setRegistry(true);
    expect(await cluster.homes(2)).toEqual(["one", "two"]);
    await cluster.clock.advanceAsync(30_000);
    expect((await cluster.get<DaemonSet>(ref))?.status).toMatchObject({ desiredNumberScheduled: 2, numberReady: 2 });
    expect(await cluster.events("WrongArchitecture")).toContain(
      `node board is skipped: it cannot run the architecture of image "${intel}"`,
    );
    cluster.registry.tags.set(intel, 3);
    expect(await cluster.homes(3)).toEqual(["board", "one", "two"]);
  },
);

test("a node's refusal of a face's pod outlasts that pod, for as long as another has the image", async () => {
  await using cluster = new Machines();
  const ofFace = (name: string, nodeName: string) => {
    const pod = barePod(name, specOf(intel, { nodeName }));
    return { ...pod, metadata: { ...pod.metadata, annotations: { [workerAnnotation]: "nomad" } } };
  };
  const refusals = async () => refusedRequests((await cluster.get<Node>({ kind: "Node", name: "board" }))!).length;
  const remove = (name: string) => cluster.change<Pod>({ kind: "Pod", namespace: "default", name }, () => undefined);
  await cluster.start(ofFace("first", "board"), ofFace("second", "one"));
  await cluster.wait(refusals);
  await remove("first");
  await cluster.clock.advanceAsync(30_000);
  expect(await refusals()).toBe(1);
  await remove("second");
  await cluster.wait(async () => (await refusals()) === 0);
});

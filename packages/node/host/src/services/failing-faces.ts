import type { NodeService, ServiceInstance, ServiceProblem } from "@revoada/fabric";
import { retry, sleepAligned } from "@revoada/utils";
import type { CoreContext } from "../service.ts";

type Needs = Pick<CoreContext, "cluster" | "node" | "nodes" | "faces" | "faceReports" | "clock" | "logger" | "signal">;

/** The gossip key with the names of a node's failing faces. It has no causes, which may name what not every node may read. */
const failingKey = "failing-faces";
/** Within the limit of a gossiped value, at three bytes a character. */
const maxValueLength = 160;
const sampleMs = 1_000;
/** Counted in samples, so that a pause of this process is no delay of a face. */
const maxStartSamples = 60;

/** A face may wait for the cluster as long as that cannot take writes. */
function isWritable({ cluster }: Needs): boolean {
  const { condition } = cluster.health();
  return condition !== "forming" && condition !== "no-quorum";
}

function problemsOfOthers({ node, nodes }: Needs): readonly ServiceProblem[] {
  return nodes.list().flatMap(({ id, name, isAlive, facts }) => {
    const faces = facts.get(failingKey) ?? "";
    if (id === node.id || !isAlive || faces === "") return [];
    return {
      subject: "face",
      message: `a face fails on ${name} (${faces}). For the cause, run there: revoada health`,
      // A node that joined with a worker's token is not trusted to fail the health of all others.
      failsHealth: nodes.formation().nodes.get(id)?.limitedTo !== "worker",
    };
  });
}

function create(): ServiceInstance<Needs> {
  /** For each face, how long it has been starting in a cluster that could serve it. */
  let startSamples: readonly number[] = [];
  let published = "";

  const ownProblems = (host: Needs): readonly { readonly name: string; readonly message: string }[] =>
    (host.faceReports?.() ?? []).flatMap(({ package: from, name = from, state, error, problem }, index) => {
      if (problem !== undefined) return { name, message: problem };
      if (state !== "starting" || (startSamples[index] ?? 0) < maxStartSamples) return [];
      const cause = error ?? "its `start` has not finished";
      const message = `the face ${name} is not served after a minute: ${cause}. Read the node's log: journalctl -u revoada`;
      return { name, message };
    });

  const sample = (host: Needs): void => {
    startSamples = (host.faceReports?.() ?? []).map(({ state }, index) =>
      state === "starting" && isWritable(host) ? (startSamples[index] ?? 0) + 1 : 0,
    );
    const names = new Set(ownProblems(host).map(({ name }) => name));
    const value = [...names].join(", ").slice(0, maxValueLength).toWellFormed();
    if (value !== published) host.cluster.gossip().set(failingKey, value);
    published = value;
  };

  return {
    start(host) {
      if (host.faces.every(({ serve }) => serve === undefined)) return;
      void retry("failed to announce the state of faces", host, async () => {
        for (; !host.signal.aborted; await sleepAligned(sampleMs, host)) if (host.cluster.isRunning()) sample(host);
      });
    },
    problems(host) {
      if (!host.cluster.isRunning()) return [];
      const own = ownProblems(host).map(({ message }) => ({ subject: "face", message, failsHealth: true }));
      return [...own, ...problemsOfOthers(host)];
    },
  };
}

/** Fails `health` on every node while a face fails on one. */
export function failingFacesService(): NodeService<Needs> {
  return { name: "failing-faces", create };
}

import type { ClusterNode, Formation } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { encodePathReport, type PathOutcome, PodPaths, podPathsKey } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { pathCost, PathMoves } from "../src/addresses/core/path-moves.ts";
import { encodeProbes, failedAskers, probesKey } from "../src/addresses/core/probes.ts";
import { networkReport, pathFacts } from "../src/paths/core/network-report.ts";
import { missesUntilFailure, PathTracker } from "../src/paths/core/path-tracker.ts";
import { pathProblems } from "../src/paths/core/problems.ts";
import { RouteChoice } from "../src/paths/core/route-choice.ts";
import { chooseTargets } from "../src/paths/core/targets.ts";

const responderOf = (name: string) => `10.244.${name.codePointAt(0)}.254`;

/** `failing` has paths such as `ab`, as `a` reports them. `aa` is its own forwarding, and `ab%` loses a fifth of its packets. */
function clusterOf(
  names: string,
  failing: string,
  { workers = "", route = "direct", earlier = "", routers = "" } = {},
) {
  const list = names.split("").map((name) => {
    const outcomes = names.split("").map((to): [string, PathOutcome] => {
      const lost = name === to ? "local" : (route as PathOutcome);
      if (failing.split(" ").includes(`${name}${to}%`)) return [responderOf(to), "lossy"];
      return [responderOf(to), failing.split(" ").includes(name + to) ? lost : "works"];
    });
    const value = encodePathReport({
      responder: { address: responderOf(name), mtu: 1450 },
      isRouter: routers.includes(name),
      outcomes: new Map(outcomes),
      lossPercents: new Map(outcomes.filter(([, outcome]) => outcome === "lossy").map(([to]) => [to, 20])),
    });
    const facts = new Map(earlier.includes(name) ? [] : [[podPathsKey, value]]);
    return { id: name, name, addresses: ["192.0.2.1:7400"], isAlive: true, facts } as unknown as ClusterNode;
  });
  const records = list.map(({ id }) => [
    id,
    { replica: "none", limitedTo: workers.includes(id) ? "worker" : undefined },
  ]);
  const formation = { nodes: new Map(records as never) } as unknown as Formation;
  return { list: () => list, formation: () => formation, paths: new PodPaths(list, formation) };
}

describe("the results of probes", () => {
  const resultsOf = (probes: string) => {
    const tracker = new PathTracker();
    return probes.replaceAll(/./g, (probe) => {
      tracker.record("b", probe === "+" ? "works" : "silent", 3);
      return { works: "+", silent: "x", "small-only": "s", unknown: "?" }[tracker.resultOf("b") ?? "unknown"];
    });
  };

  test("a path fails after three misses in a row, and works again after two answers in a row", () => {
    expect(resultsOf("+xx+xxx+x++")).toBe("++++++xxxx+");
  });

  test("a path that has never answered is not known until it fails", () => {
    expect(resultsOf("xxx")).toBe("??x");
  });

  test("with a slow failure detector, a path fails only after a dead machine is known to be dead", () => {
    const membership = { failureDetectorTimeoutMs: 2_000, suspicionMs: 10_000 };
    expect(missesUntilFailure({ membership } as never) * 2_000).toBeGreaterThan(12_000);
  });
});

describe("a path that loses packets", () => {
  /** The returned function plays rounds of 3 s at a share of lost probes, and returns what is reported after each. */
  function pathOf(seed: number) {
    const random = seededRandom(seed);
    const tracker = new PathTracker();
    return (share: number, rounds: number) =>
      Array.from({ length: rounds }, () => {
        const lostOf = (sent: number) => Array.from({ length: sent }).filter(() => random.chance(share)).length;
        tracker.record("b", "works", 3);
        if (tracker.needsSample("b", { result: "works", hasGaps: lostOf(3) > 0 }))
          tracker.recordLoss("b", { sent: 50, lost: lostOf(50) });
        return tracker.lossPercentOf("b");
      });
  }

  test.for([0.2, 0.36, 0.51])(
    "is reported steadily with a loss of %d, and no longer soon after the repair",
    (share) => {
      for (let seed = 0; seed < 10; seed += 1) {
        const play = pathOf(seed);
        const reported = play(share, 200);
        const first = reported.findIndex((percent) => percent !== undefined);
        expect(first).toBeOneOf([1, 2, 3, 4, 5, 6, 7, 8, 9]);
        expect(reported.slice(first)).not.toContain(undefined);
        expect(Math.abs((reported.at(-1) ?? 0) - 100 * share)).toBeLessThan(10);
        expect(reported.filter((percent, at) => percent !== reported[at - 1]).length).toBeLessThan(12);
        expect(play(0, 3).at(-1)).toBeUndefined();
      }
    },
  );

  test("is not reported in a day if it loses 2% in each direction", () => {
    expect(new Set(pathOf(1)(0.04, 28_800))).toEqual(new Set([undefined]));
  });

  test("is not reported for a single sample that meets an outage", () => {
    const play = pathOf(1);
    expect(new Set([...play(0.9, 1), ...play(0, 1), ...play(0.9, 1)])).toEqual(new Set([undefined]));
  });

  test("fails the check and health with its loss", () => {
    const cluster = clusterOf("abc", "ba%");
    expect(networkReport(cluster, new Set(), []).paths.filter(({ result }) => result !== "works")).toMatchObject([
      { from: "b", to: "a", result: "fails", lossPercent: 20, cause: expect.stringContaining("loses 20%") },
    ]);
    expect(pathProblems(pathFacts(cluster), "c")).toMatchObject([
      { message: expect.stringMatching(/^packets are lost between a and b: the path loses 20%/), failsHealth: true },
    ]);
  });

  test("still delivers, unless one end finds it cut", () => {
    const delivers = (failing: string) => clusterOf("abc", failing).paths.delivers("a", "b");
    expect(["ab% ba%", "ab% ba"].map(delivers)).toEqual([true, false]);
  });

  test.for([
    ["nobody for one pair", "ab% ba%", ""],
    ["nobody if all paths do", "ab% ba% ac% ca% bc% cb%", ""],
    ["the node that all others lose packets to", "ab% ba% bc% cb%", "b: its pods lose packets from a, c"],
    ["a node that is cut from both its ends", "ab ba bc cb ac% ca%", "b: its pods are not reached from a, c"],
  ] as const)("blames %s", ([, failing, expected]) => {
    const { paths } = clusterOf("abc", failing);
    const blamed = paths.names.filter((name) => paths.blameOf(name) !== undefined);
    expect(blamed.map((name) => `${name}: ${paths.blameOf(name)}`).join()).toBe(expected);
  });
});

describe("in a large cluster", () => {
  const peers = Array.from({ length: 99 }, (_, at) => `n${at}`);
  const choose = (round: number, accusers: Record<string, string[]> = {}, isVoter = false) =>
    chooseTargets({
      ...{ self: "self", peers, round, isVoter },
      paths: { accusersOf: (node) => accusers[node] ?? [] },
      isSuspect: (peer) => peer === "n50",
    });

  test("a node asks few others in a round, and all of them in time", () => {
    const rounds = peers.map((_, round) => Object.values(choose(round)).flat());
    expect(Math.max(...rounds.map(({ length }) => length))).toBe(8);
    expect(new Set(rounds.flat()).size).toBe(99);
  });

  test("a node asks those that do not reach it, and a voter also those that others do not reach", () => {
    const accusers = { self: ["n20"], n30: ["n29"] };
    expect(choose(0, accusers).steady.slice(6)).toEqual(["n50", "n20"]);
    expect(choose(0, accusers, true).steady.slice(6)).toEqual(["n50", "n20", "n30"]);
  });

  test("the report of a node whose paths all fail fits into gossip", () => {
    const accusers = { self: peers };
    const outcomes = ["self", ...choose(0, accusers).steady].map(
      (_, at) => [`100.100.${100 + at}.254`, "vxlan"] as const,
    );
    const responder = { address: "100.100.100.254", mtu: 65_485 };
    const value = encodePathReport({ responder, outcomes: new Map(outcomes), note: "é".repeat(600) });
    expect(Buffer.byteLength(value)).toBeLessThanOrEqual(512);
    expect(value.match(/=v/g)).toHaveLength(outcomes.length);
  });
});

describe("direct routes", () => {
  const next = (choice: RouteChoice, current: "untried" | "failed" | "settled", failing: string, nowMs = 0) => {
    const route = current === "failed" ? "vxlan" : "direct";
    const layout = { peers: new Map([["b", { route }]]) } as never;
    return choice.next(current, "a", layout, clusterOf("ab", failing, { route }).paths, nowMs);
  };

  test.for([
    ["are settled once they work", "untried", "", "settled"],
    ["give way to VXLAN if both ends find them dead", "untried", "ab ba", "failed"],
    ["stay while the other end may still lack its route", "untried", "ab", "untried"],
    ["stay if the other end does not forward at all", "untried", "ab ba bb", "untried"],
    ["that have worked are never given up", "settled", "ab ba", "settled"],
  ] as const)("%s", ([, current, failing, expected]) => {
    expect(next(new RouteChoice(), current, failing)).toBe(expected);
  });

  test("are tried again after a minute only if VXLAN fails too", () => {
    const after = (failing: string) => {
      const choice = new RouteChoice();
      return [0, 59_000, 60_000].map((nowMs) => next(choice, "failed", failing, nowMs));
    };
    expect(after("ab ba")).toEqual(["failed", "failed", "untried"]);
    expect(after("")).toEqual(["failed", "failed", "failed"]);
  });
});

describe("health", () => {
  const problemsOf = (...cluster: Parameters<typeof clusterOf>) => pathProblems(pathFacts(clusterOf(...cluster)), "a");

  test("a node that does not forward is one problem, whatever paths fail with it", () => {
    expect(problemsOf("abc", "bb ab ba bc cb")).toEqual([
      { subject: "network", message: expect.stringContaining("b does not forward"), failsHealth: true },
    ]);
  });

  test("a fault among nodes without containers is only a warning", () => {
    expect(problemsOf("ab", "aa ab ba", { routers: "a" })).toMatchObject([{ failsHealth: false }]);
    expect(problemsOf("ab", "ab ba", { routers: "ab" })).toMatchObject([{ failsHealth: false }]);
    expect(problemsOf("ab", "ab ba", { routers: "a" })).toMatchObject([{ failsHealth: true }]);
  });

  test("a node that has switched to WireGuard before the others fails health, and is not blamed", () => {
    const cluster = ["abc", "ab ba bc cb", { route: "unrouted" }] as const;
    expect(problemsOf(...cluster)).toMatchObject([
      { message: expect.stringContaining("WireGuard"), failsHealth: true },
    ]);
    expect(clusterOf(...cluster).paths.blameOf("b")).toBeUndefined();
  });

  test("workers fail the health of others only if one of those agrees", () => {
    expect(problemsOf("abc", "ba", { workers: "b" })).toEqual([]);
    expect(problemsOf("abc", "bc cb", { workers: "bc" })).toMatchObject([{ failsHealth: false }]);
    expect(problemsOf("abc", "ab ba", { workers: "b" })).toMatchObject([{ failsHealth: true }]);
  });
});

test("the report shows a node of an earlier release, and an address that nobody asks, as not known", () => {
  const used = [{ address: "192.0.2.100", position: 0, holder: "a" }];
  const { paths } = networkReport(clusterOf("ab", "", { earlier: "b" }), new Set(["a", "b"]), used);
  expect(paths.map(({ from = "-", to, result }) => `${from} ${to} ${result}`)).toEqual([
    "a a works",
    "a b unknown",
    "b a unknown",
    "b b unknown",
    "- 192.0.2.100 unknown",
  ]);
});

test("an address without a holder fails only once it should have found one", () => {
  const resultOf = (isOverdue: boolean) =>
    networkReport(clusterOf("a", ""), new Set(), [
      { address: "192.0.2.100", position: 0, holder: undefined, isOverdue },
    ]).paths.at(-1)?.result;
  expect([false, true].map(resultOf)).toEqual(["unknown", "fails"]);
});

describe("floating addresses", () => {
  /** The nodes that cost least as the holder of a Service with pods on `pods`. */
  const bestOf = (failing: string, pods: (holder: string) => string) => {
    const { paths } = clusterOf("abc", failing);
    const costs = paths.names.map((name) => pathCost(paths, name, [pods(name).split("")]));
    return paths.names.filter((_, at) => costs[at] === Math.min(...costs)).join("");
  };

  test.for([
    ["the node that reaches both ends of a cut", "ab ba", () => "b", "c"],
    ["that node also if each has an ingress controller", "ab ba", (holder: string) => holder, "c"],
    ["a node that forwards", "bb ab ba bc cb", () => "b", "ac"],
    ["a node that is cut off, while the only pod is there", "ab ba bc cb", () => "b", "b"],
    ["the node that reaches both ends of a lossy path", "ab%", () => "b", "c"],
    ["the node of the pod if all paths are lossy", "ab% ba% bc% cb% ac% ca%", () => "b", "b"],
    ["that node also if only its own paths are", "ab% ba% bc% cb%", () => "b", "b"],
    ["any node if all paths fail", "ab ba bc cb ac ca", () => "b", "abc"],
  ] as const)("belong on %s", ([, failing, pods, expected]) => {
    expect(bestOf(failing, pods)).toBe(expected);
  });

  test("a lossy path to the pods costs less than a cut one", () => {
    const { paths } = clusterOf("abc", "ab ba bc% cb%");
    expect(pathCost(paths, "c", [["b"]])).toBeLessThan(pathCost(paths, "a", [["b"]]));
  });

  test("one without Services leaves a node that does not forward or loses packets to all, and stays at a cut", () => {
    const costsOf = (failing: string) => ["a", "b"].map((name) => pathCost(clusterOf("abc", failing).paths, name, []));
    expect(costsOf("bb ab ba bc cb")).toEqual([0, expect.toSatisfy((cost: number) => cost > 0)]);
    expect(costsOf("bc cb")).toEqual([0, 0]);
    expect(costsOf("ab% ba% bc% cb%")).toEqual([0, expect.toSatisfy((cost: number) => cost > 0)]);
  });

  test("each further move for a path waits twice as long, until there has been none for ten minutes", () => {
    const moves = new PathMoves();
    const waitFrom = (startMs: number) => {
      moves.mayYield(false, startMs);
      let seconds = 0;
      while (!moves.mayYield(true, startMs + seconds * 1_000)) seconds += 1;
      return seconds;
    };
    expect([0, 60_000, 120_000, 800_000].map(waitFrom)).toEqual([5, 10, 20, 5]);
  });

  /** Lets the probes fail at one holder after another, each for ten minutes. The result has the seconds for which `self` is avoided. */
  function avoidedSeconds(self: string, holders: string, moves = new PathMoves(), startMs = 0): number {
    let seconds = 0;
    for (let second = 0; second < holders.length * 600; second += 1) {
      const holder = holders[Math.floor(second / 600)];
      const nowMs = startMs + second * 1_000;
      if (moves.noteProbes(holder, "fails", nowMs) && holder === self) moves.penalize(nowMs);
      seconds += Number(moves.isPenalized(nowMs));
    }
    return seconds;
  }

  test("a node on which an address did not answer is avoided for longer each time", () => {
    const moves = new PathMoves();
    expect(avoidedSeconds("a", "a", moves)).toBe(60);
    moves.noteProbes("b", "works", 600_000);
    expect(avoidedSeconds("a", "a", moves, 601_000)).toBe(120);
  });

  test("an address that answers nowhere is tried on three nodes, and then stays", () => {
    expect(["a", "b", "c"].map((self) => avoidedSeconds(self, "abcabc"))).toEqual([60, 60, 0]);
  });

  test("an address is unanswered only if no node reaches it, and not only by the word of workers", () => {
    const askers = (results: Record<string, "works" | "silent">) =>
      failedAskers(
        0,
        Object.entries(results).map(
          ([name, result]) => ({ name, isAlive: true, facts: new Map([[probesKey, encodeProbes([result])]]) }) as never,
        ),
        { isWorker: (name) => name === "worker" },
      );
    expect(askers({ a: "silent", worker: "silent" })).toEqual(["a", "worker"]);
    expect(askers({ a: "silent", b: "works" })).toEqual([]);
    expect(askers({ worker: "silent" })).toEqual([]);
  });
});

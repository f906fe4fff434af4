import { dayMs } from "@revoada/utils";
import { expect, test } from "vitest";
import { type History, historyId, type Policy, type SecretContent, secretId } from "../src/core/facts.ts";
import {
  emptyHistory,
  type Failure,
  hourMs,
  minuteMs,
  withCertificate,
  withFailure,
  withOrder,
} from "../src/core/history.ts";
import { type Assessment, nextChangeMs, nextDue, plan } from "../src/core/plan.ts";

const startMs = Date.UTC(2027, 0, 1);
const host = "shop.example.org";
const rejected = { message: "unauthorized", isOrdered: true };
const absent = { message: "cannot reach the authority", isOrdered: false };

/** Follows the plan for one Secret, from one change to the next. */
class Timeline {
  readonly secrets = new Map<string, SecretContent>();
  readonly histories = new Map<string, History>();
  /** By the authority's clock, since the start. */
  readonly attemptsMs: number[] = [];
  policy: Policy = { server: "one", allowsWildcards: true, domains: [] };
  hosts = [host];
  elapsedMs = 0;
  clockErrorMs = 0;
  lifetimeMs = 90 * dayMs;

  get #nowMs(): number {
    return startMs + this.elapsedMs + this.clockErrorMs;
  }

  run(durationMs: number, failure?: Failure): Assessment {
    const endMs = this.elapsedMs + durationMs;
    while (this.attemptsMs.length < 2_000) {
      const { policy, hosts, secrets } = this;
      const sites = [{ namespace: "shop", name: "web", hosts, wanted: [{ secret: "tls", hosts }], delegated: [] }];
      const planned = plan(
        { policy, sites, secrets, claims: [], histories: [...this.histories.values()], advice: new Map() },
        this.#nowMs,
      );
      for (const history of planned.obsolete) this.histories.delete(historyId(history));
      const due = nextDue(planned);
      if (due !== undefined) this.#attempt(due, failure);
      else if (this.elapsedMs === endMs) return planned.certificates[0]!;
      else this.elapsedMs = Math.min(endMs, this.elapsedMs + nextChangeMs(planned, this.#nowMs) - this.#nowMs);
    }
    throw new Error("it orders without end");
  }

  mostWithin(periodMs: number): number {
    const after = (firstMs: number) => this.attemptsMs.filter((atMs) => atMs >= firstMs && atMs < firstMs + periodMs);
    return Math.max(...this.attemptsMs.map((firstMs) => after(firstMs).length));
  }

  #attempt(due: Assessment, failure: Failure | undefined): void {
    const { history } = due;
    const notBeforeMs = startMs + this.elapsedMs;
    const certificate = { names: history.names, notBeforeMs, notAfterMs: notBeforeMs + this.lifetimeMs };
    this.attemptsMs.push(this.elapsedMs);
    if (failure === undefined)
      this.secrets.set(secretId(due), { owner: "service", server: history.server, certificate });
    const next = failure
      ? withFailure(history, failure, this.#nowMs)
      : withCertificate(history, certificate, this.#nowMs);
    this.histories.set(historyId(history), next);
  }
}

test.for([
  [2_160, 1_440],
  [1_536, 1_024],
  [1_080, 720],
  [160, 80],
  [1, 0.5],
] as const)("a certificate of %d hours is renewed every %d", ([lifetime, period]) => {
  const line = new Timeline();
  line.lifetimeMs = lifetime * hourMs;
  expect(line.run(19 * period * hourMs)).toMatchObject({ state: "issued", isOverdue: false });
  expect(line.attemptsMs).toEqual(Array.from({ length: 20 }, (_, at) => at * period * hourMs));
});

test.for([
  { hours: 2_160, failure: absent, recoveryMs: 10 * minuteMs },
  { hours: 160, failure: absent, recoveryMs: 10 * minuteMs },
  { hours: 2_160, failure: rejected, recoveryMs: 6 * hourMs },
  { hours: 1_536, failure: rejected, recoveryMs: 6 * hourMs },
  { hours: 1_080, failure: rejected, recoveryMs: 6 * hourMs },
  { hours: 160, failure: rejected, recoveryMs: 6 * hourMs },
])(
  "a day of $failure.message is reported, and a certificate of $hours hours outlasts it",
  ({ hours, failure, recoveryMs }) => {
    const line = new Timeline();
    line.lifetimeMs = hours * hourMs;
    const { renewAtMs = 0 } = line.run(0);
    expect(line.run(renewAtMs - startMs, failure)).toMatchObject({ state: "failing", isOverdue: false });
    expect(line.run(hourMs, failure)).toMatchObject({
      message: expect.stringContaining(failure.message),
      isOverdue: true,
    });
    line.run(23 * hourMs, failure);
    expect(line.attemptsMs.length).toBeLessThan(failure.isOrdered ? 16 : 160);
    expect(line.run(recoveryMs)).toMatchObject({ state: "issued", isOverdue: false });
    expect(line.elapsedMs).toBeLessThan(line.lifetimeMs);
  },
);

test("a host that fails for a year is tried about once a day", () => {
  const line = new Timeline();
  line.run(365 * dayMs, rejected);
  expect(line.mostWithin(hourMs)).toBe(4);
  expect(line.attemptsMs.length).toBeLessThan(380);
});

test("the failures of a name count across sets of hosts", () => {
  const line = new Timeline();
  for (let round = 0; round < 100; round += 1) {
    line.hosts = [round % 2 === 0 ? host : `*.${host}`, `${round}.example.org`];
    line.run(minuteMs, rejected);
  }
  expect(line.mostWithin(hourMs)).toBe(4);
});

test("a Secret that is deleted every hour never empties the authority's bucket", () => {
  const line = new Timeline();
  for (let hour = 0; hour < 500; hour += 1) {
    line.secrets.clear();
    line.run(hourMs);
  }
  expect(line.attemptsMs.length).toBeGreaterThan(15);
  for (let refills = 0; refills < 12; refills += 1)
    expect(line.mostWithin((refills + 1) * 34 * hourMs)).toBeLessThanOrEqual(5 + refills);
});

test("many orders delay new hosts, but no renewal", () => {
  const line = new Timeline();
  line.run(60 * dayMs - 1);
  for (let count = 0; count < 200; count += 1) {
    const history = withOrder(
      emptyHistory({ server: "one", names: [`${count}.example.org`] }),
      startMs + line.elapsedMs,
    );
    line.histories.set(historyId(history), history);
  }
  expect(line.run(1).state).toBe("issued");
  line.hosts = ["new.example.org"];
  expect(line.run(0).message).toContain("200 orders");
  line.run(9 * dayMs);
  expect(line.histories.size).toBe(1);
});

test("the authority's own wait is kept", () => {
  const line = new Timeline();
  line.run(0, { ...rejected, retryAtMs: startMs + 2 * dayMs });
  line.run(3 * dayMs);
  expect(line.attemptsMs).toEqual([0, 2 * dayMs]);
});

test.for([-400, 70, 400])("a clock that is off by %d days renews in time, and not in a loop", (days) => {
  const line = new Timeline();
  line.clockErrorMs = days * dayMs;
  line.run(200 * dayMs);
  expect(line.mostWithin(7 * dayMs)).toBe(1);
  line.clockErrorMs = 0;
  line.run(200 * dayMs);
  const gapsMs = line.attemptsMs.map((atMs, at) => (line.attemptsMs[at + 1] ?? line.elapsedMs) - atMs);
  expect(Math.max(...gapsMs)).toBe(60 * dayMs);
});

test("a back-off from the future is over", () => {
  const line = new Timeline();
  line.clockErrorMs = 400 * dayMs;
  line.run(hourMs, rejected);
  line.clockErrorMs = 0;
  expect(line.run(0).state).toBe("issued");
});

test("another authority or a further host gets a new certificate, and fewer hosts do not", () => {
  const line = new Timeline();
  line.run(1);
  line.policy = { ...line.policy, server: "two" };
  line.run(1);
  line.hosts = [host, "*.example.org", "example.org"];
  expect(line.run(1).certificate?.names).toEqual(["*.example.org", "example.org"]);
  line.hosts = [host];
  line.run(1);
  expect(line.attemptsMs).toEqual([0, 1, 2]);
});

test.for([
  ["192.0.2.1", "not a DNS name"],
  ["a.example.org,b.example.org", "not a DNS name"],
  ["*.*.example.org", "not a DNS name"],
  ["*.example.org", "--dns"],
  ["notexample.org", "outside the allowed domains"],
] as const)("%s is refused", ([name, reason]) => {
  const line = new Timeline();
  line.policy = { server: "one", allowsWildcards: false, domains: ["example.org"] };
  line.hosts = [host, name];
  expect(line.run(dayMs)).toMatchObject({ state: "refused", message: expect.stringContaining(reason) });
  expect(line.attemptsMs).toEqual([]);
});

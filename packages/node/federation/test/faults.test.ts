// Scripted members in virtual time. The tests over real clusters are in examples/federation.
import { FabricError, type Revision } from "@revoada/fabric";
import type { ResourceWatchEvent } from "@revoada/fabric/internal";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { federate } from "../src/federation.ts";
import type { Member } from "../src/members.ts";
import { byNamespace, first } from "../src/policies.ts";
import type { FederatedEvent, WatchOptions } from "../src/watch.ts";

const ref = { kind: "Lamp", name: "l" };
const input = { format: "yaml", body: "kind: Lamp\nname: l\n" } as const;
const item = { ref, revision: 3 as Revision, format: "json", body: new Uint8Array() } as const;
const hang = () => new Promise<never>(() => undefined);
const deleted = (revision: number) => ({ type: "deleted", ref, revision: revision as Revision }) as const;

/** A watch that gives these events and then hangs, whatever its signal says. */
async function* stream(...events: (ResourceWatchEvent | Error)[]) {
  for (const event of events) {
    if (event instanceof Error) throw event;
    yield event;
  }
  await hang();
}

function member() {
  return {
    apply: vi.fn<Member["apply"]>(hang),
    get: hang,
    delete: hang,
    list: vi.fn<Member["list"]>(async () => ({ revision: 10 as Revision, items: [item] })),
    watch: vi.fn<Member["watch"]>(() => stream()),
  };
}

function watching(members: Record<string, Member>, options?: WatchOptions) {
  const clock = virtualClock();
  const watch = federate({ members, policy: first("a"), clock }).watch({}, options);
  const events = watch[Symbol.asyncIterator]();
  const take = async (count: number) => {
    const lines: string[] = [];
    while (lines.length < count) {
      const event = (await clock.run(events.next())).value as FederatedEvent;
      lines.push(`${event.member} ${event.type} ${event.cursor[event.member] ?? "-"}`);
    }
    return lines;
  };
  return { clock, events, take };
}

test("hanging members cost a list one deadline, and are reported", async () => {
  const clock = virtualClock();
  const members = { a: { ...member(), list: hang }, b: member(), c: { ...member(), list: hang } };
  const page = await clock.run(federate({ members, policy: first("a"), clock }).list({}), { withinMs: 10_000 });
  const code = "FEDERATION_UNREACHABLE";
  expect(page).toMatchObject({
    items: [{ member: "b" }],
    failures: [
      { member: "a", code },
      { member: "c", code },
    ],
  });
});

test("a write to a hanging member has an unknown outcome, and goes nowhere else", async () => {
  const clock = virtualClock();
  const a = member();
  const b = member();
  const write = clock.run(federate({ members: { a, b }, policy: first("a"), clock }).apply(input));
  await expect(write).rejects.toMatchObject({ member: "a", code: "RAFT_OUTCOME_UNKNOWN", retryable: false });
  expect(b.apply).not.toHaveBeenCalled();
});

test("an aborted list rejects, and blames no member", async () => {
  const stop = new AbortController();
  const page = federate({ members: { a: { ...member(), list: hang } }, policy: first("a") }).list(
    {},
    { signal: stop.signal },
  );
  stop.abort(new Error("enough"));
  await expect(page).rejects.toThrow(/^enough$/);
});

test("a watched member that hangs is reported once, and resumed at its last revision", async () => {
  const a = member();
  a.watch.mockReturnValueOnce(stream(deleted(11)));
  const { take } = watching({ a });
  expect(await take(3)).toEqual(["a added -", "a ready 11", "a deleted 11"]);
  a.list.mockImplementationOnce(hang).mockImplementationOnce(hang);
  expect(await take(2)).toEqual(["a failed 11", "a ready 11"]);
  expect(a.watch.mock.calls.map(([, { fromRevision, signal }]) => [fromRevision, signal.aborted])).toEqual([
    [11, true],
    [11, false],
  ]);
});

test.for([
  { type: "reset", revision: 10 as Revision, reason: "compacted" } as const,
  new FabricError("CATALOG_COMPACTED", "too old"),
])("a member without the history is reset and listed again (%#)", async (loss) => {
  const a = member();
  a.watch.mockReturnValueOnce(stream(loss));
  expect(await watching({ a }, { from: { a: 2 } }).take(4)).toEqual([
    "a ready 2",
    "a reset -",
    "a added -",
    "a ready 11",
  ]);
});

test.for([{}, { a: 99 }])("the cursor %j, from amid the state or a lost history, resets", async (from) => {
  expect(await watching({ a: member() }, { from }).take(3)).toEqual(["a reset -", "a added -", "a ready 11"]);
});

test("a flooding member is read no faster than the consumer, starves nobody, and is closed at the end", async () => {
  const a = member();
  const flood = { sent: 0, isClosed: false };
  a.watch.mockImplementation(async function* () {
    try {
      while (flood.sent < 10_000) yield deleted(11 + flood.sent++);
    } finally {
      flood.isClosed = true;
    }
  });
  const { take, clock, events } = watching({ a, b: member() });
  expect(await take(10)).toContain("b ready 11");
  await clock.advanceAsync(60_000);
  await events.return?.();
  expect(flood).toEqual({ sent: 7, isClosed: true });
  expect(clock.pending()).toBe(0);
});

test("an abort ends a watch whose members hang, and leaves no timer", async () => {
  const stop = new AbortController();
  const { take, clock, events } = watching({ a: member(), b: { ...member(), list: hang } }, { signal: stop.signal });
  await take(2);
  const last = events.next();
  stop.abort();
  expect((await last).done).toBe(true);
  expect(clock.pending()).toBe(0);
});

test("bad input is refused before any member is asked", async () => {
  const a = member();
  const members = { a, b: a };
  expect(() => federate({ members: {}, policy: first("a") })).toThrow("at least one");
  expect(() => federate({ members, policy: byNamespace({ shop: "c" }) })).toThrow('members a, b, got "c"');
  let turn = 0;
  await expect(federate({ members, policy: () => "ab"[turn++ % 2] }).apply(input)).rejects.toThrow("at every call");
  const fleet = federate({ members, policy: byNamespace({ default: "a", shop: "b" }) });
  const twice = (more: string) => ({ ...input, body: `${input.body}---\n${input.body}${more}` });
  await expect(fleet.apply(twice(""))).rejects.toThrow("twice");
  await expect(fleet.apply(twice("namespace: other"))).rejects.toMatchObject({ code: "FEDERATION_NO_ROUTE" });
  await expect(fleet.apply({ ...twice("namespace: shop"), ifRevision: item.revision })).rejects.toThrow(
    "several members",
  );
  await expect(fleet.apply({ ...input, lease: 1 } as never)).rejects.toThrow("lease");
  await expect(fleet.list({}, { limit: 0 })).rejects.toThrow("limit");
  await expect(fleet.list({}, { next: "x" })).rejects.toMatchObject({ code: "FACE_INVALID_PAGE_TOKEN" });
  await expect(watching(members, { from: { c: 1 } }).take(1)).rejects.toThrow("watch.from");
  expect([...a.apply.mock.calls, ...a.list.mock.calls]).toEqual([]);
});

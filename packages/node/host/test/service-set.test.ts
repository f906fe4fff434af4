import { controlRegistry } from "@revoada/control";
import { type NodeService, type ServiceHost, type ServiceInstance, serviceKey, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { ServiceSet } from "../src/service-set.ts";

type Host = Pick<ServiceHost, "control" | "clock" | "logger">;

const never = (): Promise<never> => new Promise(() => undefined);
const { signal } = new AbortController();

function service(name: string, instance: Partial<ServiceInstance<Host>>, isOptional = false): NodeService<Host> {
  return { name, isOptional, create: () => ({ start: () => undefined, ...instance }) };
}

async function created(...services: NodeService<Host>[]) {
  const set = new ServiceSet<Host>();
  await set.add(services);
  const logger = { ...silentLogger, warn: vi.fn<Host["logger"]["warn"]>() };
  const host = { control: controlRegistry(), clock: virtualClock(), logger };
  return { set, host, start: () => set.start(host, signal) };
}

test("services start one after the other, and stop in the reverse order", async () => {
  const steps: string[] = [];
  const noting = (name: string) =>
    service(name, {
      async start() {
        await Promise.resolve();
        steps.push(`start ${name}`);
        return { [Symbol.asyncDispose]: async () => void steps.push(`dispose ${name}`) };
      },
      beforeStop: async (reason) => void steps.push(`${reason} ${name}`),
      afterLeave: async () => void steps.push(`clean ${name}`),
    });
  const { set, start } = await created(noting("a"), noting("b"));
  await start();
  await set.beforeStop("left");
  await set[Symbol.asyncDispose]();
  await set.afterLeave();
  expect(steps.join()).toBe("start a,start b,left b,left a,clean b,clean a,dispose b,dispose a");
});

test("a start that rejects fails with the name of the service", async () => {
  const { start } = await created(service("lamps", { start: () => Promise.reject(new Error("no socket")) }));
  await expect(start()).rejects.toMatchObject({
    code: "SERVICE_FAILED",
    message: "the service lamps failed: no socket",
  });
});

test("an optional service that does not start in time loses its methods and offers, and its late result is disposed of", async () => {
  const key = serviceKey<number>("watts");
  const late = Promise.withResolvers<AsyncDisposable>();
  const methods = [{ name: "lamps.list", summary: "lists", answer: () => [] }];
  const { set, host, start } = await created(
    service("lamps", { start: () => late.promise, methods, offers: [key.offer(40)] }, true),
    service("fans", { status: () => ({ summary: "turning" }) }),
  );
  const starting = start();
  await host.clock.advanceAsync(3_000);
  await starting;
  expect(set.statuses()).toHaveLength(1);
  await host.clock.advanceAsync(57_000);
  expect(set.problems()).toMatchObject([{ message: expect.stringContaining("lamps failed: no answer") }]);
  expect(set.statuses()).toEqual([{ name: "fans", summary: "turning" }]);
  expect(host.control.methods()).toEqual([]);
  expect(set.find(key)).toBeUndefined();
  const dispose = vi.fn<() => Promise<void>>();
  late.resolve({ [Symbol.asyncDispose]: dispose });
  await expect.poll(() => dispose).toHaveBeenCalledOnce();
});

test("the log names the service that a slow start waits for", async () => {
  const { host, start } = await created(service("lamps", { start: never }, true), service("fans", {}));
  const starting = start();
  await host.clock.advanceAsync(10_000);
  expect(host.logger.warn).toHaveBeenCalledWith(expect.any(String), expect.objectContaining({ service: "lamps" }));
  await host.clock.advanceAsync(50_000);
  await starting;
  await host.clock.advanceAsync(60_000);
  expect(host.logger.warn).toHaveBeenCalledOnce();
});

test.each([
  ["texts", () => ["broken"], 'expected { subject, message, failsHealth }, got "broken"'],
  ["null", () => [null], "expected { subject, message, failsHealth }, got null"],
  ["no list", () => ({ subject: "door" }), "expected a list, got an object with `subject`"],
  ["a promise that rejects", () => Promise.reject(new Error("no sensor")), "`problems` must not be async"],
])("a service whose problems are %s is a problem itself", async (_name, problems, reason) => {
  const { set, start } = await created(service("lamps", { problems: problems as never }));
  await start();
  expect(set.problems()).toEqual([{ subject: "service", message: expect.stringContaining(reason), failsHealth: true }]);
});

test("a status that is a promise is refused, and its rejection is handled", async () => {
  const status = () => Promise.reject(new Error("no sensor"));
  const { set, start } = await created(service("lamps", { status: status as never }));
  await start();
  expect(set.statuses()).toEqual([{ name: "lamps", summary: expect.stringContaining("`status` must not be async") }]);
});

test("a key that two services offer is refused", async () => {
  const offers = [serviceKey<number>("watts").offer(40)];
  await expect(created(service("a", { offers }), service("b", { offers }))).rejects.toThrow("watts");
});

test("a service that refuses a leave keeps the node from asking, and the steps before it are undone", async () => {
  const undo = vi.fn<() => void>();
  const leave = vi.fn<() => Promise<void>>();
  const { set, start } = await created(
    service("copies", { beforeLeave: () => Promise.reject(new Error("the only copy is here")) }),
    service("addresses", { beforeLeave: async () => undo }),
  );
  await start();
  await expect(set.aroundLeave(leave)).rejects.toThrow("the service copies failed: the only copy is here");
  expect(undo).toHaveBeenCalledOnce();
  expect(leave).not.toHaveBeenCalled();
});

test("a step that hangs or rejects does not keep the others from theirs", async () => {
  const beforeStop = vi.fn<() => Promise<void>>();
  const { set, host, start } = await created(
    service("sound", { beforeStop }),
    service("failing", { beforeStop: () => Promise.reject(new Error("broken")) }),
    service("hung", { beforeStop: never }),
  );
  await start();
  const stopping = set.beforeStop("stopped");
  await host.clock.advanceAsync(30_000);
  await stopping;
  expect(beforeStop).toHaveBeenCalledWith("stopped");
});

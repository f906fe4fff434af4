import {
  type AgentAccess,
  type AgentCall,
  type AgentStream,
  type FaceUser,
  type NodeId,
  type Transport,
} from "@revoada/fabric";
import { memoryNetwork } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { agentAccess, serveAgentCalls, type ServedAgentCalls } from "@revoada/workload/agent";
import { isPodReady } from "@revoada/workload/objects";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { reachedPort } from "../src/contract/pod-marks.ts";
import type { PodUsage } from "../src/contract/pod-usage.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { processesWith, nodeForPods, SharedRuntime } from "./support/process-fixture.ts";

const [runner, caller] = ["1", "2"].map((digit) => digit.repeat(64) as NodeId) as [NodeId, NodeId];
const admin: FaceUser = { name: "ann", groups: ["admins"] };
const guest: FaceUser = { name: "guest", groups: [] };
const web = { namespace: "default", name: "web" };

const shared = new SharedRuntime();
let fixture: AgentFixture;
let calls: ServedAgentCalls;
let transports: readonly [Transport, Transport];
let remote: AgentAccess;

const server = `require("node:net").createServer((socket) => socket.on("data", (data) => socket.write(String(data).toUpperCase())))
  .listen(process.env.PORT, () => console.log("listening"));`;

beforeAll(async () => {
  const { runtime } = await shared.fixture();
  fixture = new AgentFixture(shared.directory, [runtime]);
  const network = memoryNetwork({ clock: systemClock() });
  transports = [network.transport(runner), network.transport(caller)];
  for (const transport of transports) await transport.start();
  calls = serveAgentCalls({
    agent: fixture.agent,
    transport: transports[0],
    authorize: async ({ user, from }) => user.groups.includes("admins") && [runner, caller].includes(from),
  });
  remote = agentAccess({ transport: transports[1] });
  await fixture.create("web", {
    containers: [
      {
        name: "main",
        command: [nodeForPods(), "-e", server],
        ports: [{ containerPort: 80 }],
        readinessProbe: { tcpSocket: { port: 80 } },
      },
    ],
  });
  await fixture.pod("web", isPodReady);
});
afterAll(async () => {
  await calls[Symbol.asyncDispose]();
  await fixture[Symbol.asyncDispose]();
  for (const transport of transports) await transport.shutdown();
  await shared[Symbol.asyncDispose]();
});

async function outputOf(stream: AgentStream): Promise<Readonly<Record<string, string>>> {
  const output: Record<string, string> = {};
  for await (const { channel, bytes } of stream.receive())
    output[channel] = (output[channel] ?? "") + new TextDecoder().decode(bytes);
  return output;
}

const exec = (script: string, more: Partial<AgentCall & { readonly verb: "exec" }> = {}): AgentCall => ({
  verb: "exec",
  pod: web,
  container: "main",
  command: ["sh", "-c", script],
  stdin: false,
  tty: false,
  ...more,
});

/** Resolves with the first output of a call. */
async function firstOutput(stream: AgentStream): Promise<string> {
  for await (const { bytes } of stream.receive()) return new TextDecoder().decode(bytes);
  throw new Error("the call ended without output");
}

describe("a call of another node's face", () => {
  test("runs a command beside the program, with its output, input and exit code", async () => {
    await using stream = await remote.open(runner, exec("cat; echo oops >&2; exit 7", { stdin: true }), {
      user: admin,
    });
    await stream.send({ channel: "stdin", bytes: new TextEncoder().encode("hello") });
    await stream.send({ channel: "stdin", bytes: new Uint8Array() });
    expect(await outputOf(stream)).toEqual({ stdout: "hello", stderr: "oops\n", exit: '{"code":7}' });
  });

  test("gives a command a terminal of the caller's size, with its input and exit code", async () => {
    const script =
      "until [ \"$(stty size)\" = '40 100' ]; do sleep 0.01; done; echo sized; read line; echo got $line; exit 5";
    await using stream = await remote.open(runner, exec(script, { stdin: true, tty: true }), { user: admin });
    await stream.send({ channel: "resize", bytes: new TextEncoder().encode('{"width":100,"height":40}') });
    await stream.send({ channel: "stdin", bytes: new TextEncoder().encode("it\n") });
    const { stdout, exit } = await outputOf(stream);
    expect(stdout).toMatch(/sized\r\n(it\r\n)?got it\r\n$/);
    expect(exit).toBe('{"code":5}');
  });

  test("ends its command when the caller leaves", async () => {
    const stream = await remote.open(runner, exec("echo on; exec sleep 3711.5"), { user: admin });
    expect(await firstOutput(stream)).toBe("on\n");
    // The command line of a process is empty during its exec.
    await expect.poll(() => processesWith("3711.5")).toBe(1);
    await stream[Symbol.asyncDispose]();
    await expect.poll(() => processesWith("3711.5")).toBe(0);
  });

  test("reads logs", async () => {
    const call: AgentCall = { verb: "logs", pod: web, container: "main" };
    await using stream = await remote.open(runner, call, { user: admin });
    expect(await outputOf(stream)).toEqual({ stdout: "listening\n" });
  });

  test("follows logs until its signal aborts", async () => {
    const stop = new AbortController();
    const call: AgentCall = { verb: "logs", pod: web, container: "main", follow: true };
    const stream = await remote.open(runner, call, { user: admin, signal: stop.signal });
    const read = outputOf(stream);
    stop.abort();
    await expect(read).rejects.toMatchObject({ code: "TRANSPORT_CLOSED" });
  });

  test("reaches a port by its number in the pod", async () => {
    await using stream = await remote.open(runner, { verb: "port-forward", pod: web, port: 80 }, { user: admin });
    await stream.send({ channel: "stdin", bytes: new TextEncoder().encode("shout") });
    expect(await firstOutput(stream)).toBe("SHOUT");
  });

  test("returns the resource usage of the pod", async () => {
    await using stream = await remote.open(runner, { verb: "statistics", pod: web }, { user: admin });
    const [usage] = JSON.parse((await outputOf(stream))["stdout"] ?? "") as readonly PodUsage[];
    expect(usage).toMatchObject({ ...web, containers: [{ name: "main" }] });
  });

  test("is authorized again by the node that runs the pod", async () => {
    await expect(remote.open(runner, exec("true"), { user: guest })).rejects.toMatchObject({ code: "AGENT_FORBIDDEN" });
    const own = agentAccess({ transport: transports[0], local: () => calls });
    await expect(own.open(runner, exec("true"), { user: guest })).rejects.toMatchObject({ code: "AGENT_FORBIDDEN" });
  });

  test.each([
    ["a pod that is not there", { pod: { namespace: "default", name: "gone" } }, "AGENT_POD_NOT_FOUND"],
    ["an earlier pod of the name", { pod: { ...web, uid: "earlier" } }, "AGENT_POD_NOT_FOUND"],
    ["a container that the pod does not have", { container: "other" }, "AGENT_CONTAINER_NOT_FOUND"],
  ])("for %s is rejected", async (_what, more, code) => {
    await expect(remote.open(runner, exec("true", more), { user: admin })).rejects.toMatchObject({ code });
  });

  test("for a missing run or an undeclared port is rejected", async () => {
    const logs: AgentCall = { verb: "logs", pod: web, container: "main", previous: true };
    await expect(remote.open(runner, logs, { user: admin })).rejects.toMatchObject({
      code: "AGENT_NOT_RUNNING",
      message: 'previous terminated container "main" in pod "web" not found',
    });
    const port: AgentCall = { verb: "port-forward", pod: web, port: 81 };
    await expect(remote.open(runner, port, { user: admin })).rejects.toMatchObject({ code: "AGENT_NOT_RUNNING" });
  });

  test("with a missing command fails with the name of the command", async () => {
    await using stream = await remote.open(runner, exec("", { command: ["no-such-command"] }), { user: admin });
    const { exit = "" } = await outputOf(stream);
    expect(JSON.parse(exit)).toEqual({ error: 'exec: "no-such-command": executable file not found in $PATH' });
  });

  test("to a node without an agent says that it runs no pods", async () => {
    const own = agentAccess({ transport: transports[0], local: () => calls });
    await expect(own.open(caller, exec("true"), { user: admin })).rejects.toMatchObject({ code: "AGENT_NOT_RUNNING" });
    await expect(remote.open(caller, exec("true"), { user: admin })).rejects.toMatchObject({
      code: "AGENT_NOT_RUNNING",
    });
  });

  test("that is malformed is rejected before authorization", async () => {
    const call = { ...exec("true"), command: [7] } as unknown as AgentCall;
    await expect(remote.open(runner, call, { user: admin })).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
  });
});

test("a node calls its own agent without the transport", async () => {
  const own = agentAccess({ transport: transports[0], local: () => calls });
  await using stream = await own.open(runner, exec("echo here"), { user: admin });
  expect(await outputOf(stream)).toEqual({ stdout: "here\n", exit: '{"code":0}' });
  expect(reachedPort(await fixture.pod("web", isPodReady), 80)).toBeGreaterThan(0);
});

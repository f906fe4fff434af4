import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FabricError } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { processRuntime } from "@revoada/workload/agent";
import { expect, onTestFinished, test } from "vitest";
import { SupervisorClient } from "../src/agent/processes/supervisor-client.ts";
import { protocolVersion } from "../src/supervisor/protocol.ts";

function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "revoada-client-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const socket = join(directory, "socket");
  const logLimits = { fileBytes: 1_024, files: 2, runs: 2 };
  const options = {
    socket,
    instance: "client-test",
    logLimits,
    controlGroups: false,
    errorLog: join(directory, "log"),
  };
  const client = new SupervisorClient(options, systemClock(), { onExit() {}, onNotice() {} });
  onTestFinished(async () => {
    await client.request({ verb: "shutdown", graceMs: 0 });
    await client[Symbol.asyncDispose]();
  });
  return { directory, socket, client };
}

test("a supervisor that dies before it accepts the connection is replaced", async () => {
  const { socket, client } = setUp();
  const dying = createServer().listen(socket);
  await once(dying, "listening");
  const hello = client.hello();
  dying.close();
  await expect(hello).resolves.toHaveProperty("pid");
});

test("the first client notices when the supervisor drops it, and reconnects to the same one", async () => {
  const { client } = setUp();
  const { pid } = await client.hello();
  const oversized = client.request({ verb: "remove", pod: "x".repeat(5 * 1024 * 1024) });
  await expect(oversized).rejects.toMatchObject({ code: "RUNTIME_UNAVAILABLE" });
  expect(await client.hello()).toMatchObject({ pid });
});

const refused = { code: "RUNTIME_SUPERVISOR_TOO_OLD", message: expect.stringMatching(/kill 4711$/) };

test.each([
  [1, refused],
  // That of 0.5.0, which cannot pause.
  [5, refused],
  // That of 0.6.0.
  [6, {}],
  [protocolVersion, {}],
])("a supervisor of version %i is refused only if it is older than the last release's", async (version, expected) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-client-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const hello = `${JSON.stringify({ id: 1, result: { version, pid: 4711, limits: [] } })}\n`;
  await using server = createServer((socket) => socket.on("data", () => socket.write(hello)));
  await once(server.listen(join(directory, "supervisor.sock")), "listening");
  const outcome = await processRuntime({ directory, address: "127.0.0.1" }).then(
    (runtime) => runtime[Symbol.asyncDispose]().then(() => ({})),
    ({ code, message }: FabricError) => ({ code, message }),
  );
  expect(outcome).toEqual(expected);
});

test("lists that are asked for during another share one new request", async () => {
  const { client } = setUp();
  const first = client.list();
  await Promise.resolve();
  const [one, two, three] = await Promise.all([first, client.list(), client.list()]);
  expect([one === two, two === three]).toEqual([false, true]);
});

test("a burst of requests is answered, however large the answers are together", async () => {
  const { client, directory } = setUp();
  const environment = { LARGE: "x".repeat(100_000) };
  const command = {
    file: "/bin/sh",
    args: ["-c", ":"],
    environment,
    workingDirectory: "/",
    mounts: [],
    scratch: directory,
  };
  const program = { pod: "a", program: "main" };
  await client.request({
    verb: "start",
    ...program,
    run: 0,
    command,
    limits: {},
    logDirectory: directory,
    stdin: false,
    exclusive: false,
  });
  const answers = await Promise.all(
    Array.from({ length: 100 }, () => client.request({ verb: "describe", ...program })),
  );
  expect(answers.at(-1)).toMatchObject(program);
});

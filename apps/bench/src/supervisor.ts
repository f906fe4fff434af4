import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Fleet, until } from "@revoada/node/unstable/fleet";
import { elapsedMs } from "./host.ts";
import { TemporaryDirectory } from "./leftovers.ts";
import type { Scope } from "./scope.ts";
import { median } from "./statistics.ts";
import { figure, markdownTable, ratio, words } from "./table.ts";

const processes = 100;
const configuration = `[supervisord]
nodaemon=true
logfile=%(here)s/supervisord.log
pidfile=%(here)s/supervisord.pid
childlogdir=%(here)s
[unix_http_server]
file=%(here)s/real.sock
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[program:idle]
command=sh -c 'seq 1000; exec sleep 600'
process_name=%(process_num)d
numprocs=${processes}
startsecs=0
`;

async function call(socketPath: string, method: string, ...params: readonly string[]): Promise<string> {
  const values = params.map((value) => `<param><value><string>${value}</string></value></param>`).join("");
  const body = `<methodCall><methodName>supervisor.${method}</methodName><params>${values}</params></methodCall>`;
  const [response] = (await once(
    request({ socketPath, path: "/RPC2", method: "POST", agent: false }).end(body),
    "response",
  )) as [IncomingMessage];
  const answer = await text(response);
  if (!answer.includes("<params>") || /FAILED|SPAWN_ERROR/.test(answer)) throw new Error(`${method} failed: ${answer}`);
  return answer;
}

const operations: Readonly<Record<string, (socket: string) => Promise<unknown>>> = {
  [`status of ${processes} processes`]: (socket) => call(socket, "getAllProcessInfo"),
  tail: (socket) => call(socket, "readProcessStdoutLog", "idle:0", "-1600", "0"),
  restart: (socket) => call(socket, "stopProcess", "idle:1").then(() => call(socket, "startProcess", "idle:1")),
  "restart all": (socket) => call(socket, "stopAllProcesses").then(() => call(socket, "startAllProcesses")),
};

/** The latency of API calls on one node, in turns with a real supervisord that runs the same configuration. */
export async function measure({ quick }: Scope): Promise<string> {
  if (spawnSync("supervisord", ["--version"]).status !== 0) return "Skipped: supervisord is not installed.";
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(new TemporaryDirectory("supervisor")).path;
  const [config, real, face] = [
    join(directory, "supervisord.conf"),
    join(directory, "real.sock"),
    join(directory, "face.sock"),
  ];
  await writeFile(config, configuration);
  const supervisord = spawn("supervisord", ["-c", config], { stdio: "ignore" });
  const exited = once(supervisord, "exit");
  stack.defer(async () => {
    supervisord.kill();
    await exited;
  });
  const extraArguments = ["--processes", "own-user", "--face", `supervisor?socket=${face}&config=${config}`];
  await stack.use(new Fleet({ directory, size: 1, topology: "solo", strategy: "solo", extraArguments })).form();
  for (const socket of [real, face])
    await until(
      "the programs",
      120_000,
      async () => (await call(socket, "getAllProcessInfo")).match(/RUNNING/g)?.[processes - 1],
    );
  const rows: string[][] = [];
  for (const [name, operation] of Object.entries(operations)) {
    const [ours, theirs]: [number[], number[]] = [[], []];
    for (let round = 0; round < (quick ? 5 : 21); round++) {
      ours.push(await elapsedMs(() => operation(face)));
      theirs.push(await elapsedMs(() => operation(real)));
    }
    rows.push([name, figure(median(ours), 1), figure(median(theirs), 1), ratio(median(ours) / median(theirs))]);
  }
  return markdownTable([words("call"), "face, median ms", "supervisord, median ms", "ratio"], rows);
}

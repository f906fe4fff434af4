import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "@revoada/harness";
import { describe, expect, onTestFinished, test } from "vitest";
import { solo, workspace } from "./daemons.ts";
import {
  ctlArguments,
  outputMatching,
  hasSupervisor,
  listenerScript,
  supervisorctl,
  supervisorNode,
} from "./supervised.ts";
import { untilReady } from "./test-node.ts";

const config = `[supervisord]
nodaemon=true
logfile=%(here)s/supervisord.log
pidfile=%(here)s/supervisord.pid
childlogdir=%(here)s
environment=SHARED="a,b"
[unix_http_server]
file=%(here)s/rpc.sock
[rpcinterface:supervisor]
supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface
[include]
files=*.ini

[program:web]
command=sh -c 'trap "echo reloaded" HUP; echo "<é&> $SHARED $OWN $SUPERVISOR_PROCESS_NAME $PWD $(umask)"; echo oops >&2;
  while sleep 0.2; do :; done' ; a comment
environment=OWN="100%%"
directory=/usr
umask=027
priority=1
[program:pool]
command=sleep 600
process_name=%(program_name)s_%(process_num)02d
numprocs=2
[group:shop]
programs=cart,till
[program:cart]
command=cat
stdout_events_enabled=true
[program:till]
command=sh -c 'echo merged >&2; exec sleep 600'
redirect_stderr=true
autostart=false
[program:once]
command=sh -c 'sleep 1; exit 2'
exitcodes=0,2
startsecs=0
[program:crash]
command=sh -c 'sleep 2; exit 1'
startsecs=30
startretries=1
[program:missing]
command=/no/such/program
startretries=0
[program:plain]
command=/etc/passwd
startretries=0
[program:stubborn]
command=sh -c 'trap "" TERM; exec sleep 600'
stopwaitsecs=1
stdout_logfile=NONE
[eventlistener:events]
command=sh %(here)s/listener.sh
events=PROCESS_STATE,PROCESS_LOG,REMOTE_COMMUNICATION
buffer_size=100
`;

const settled = /^(?![^]*(?:STARTING|BACKOFF|STOPPING|once +RUNNING))[^]*web +RUNNING/;

/** A command; a command to repeat until its output matches; or new content for an included file. */
const steps: readonly (string | readonly [string, RegExp] | { readonly include: string })[] = [
  ["status", settled],
  ..."version|pid|avail|status web|status pool:*|status web once|status nope|status nope:*|pid web|pid once|pid all|pid nope".split(
    "|",
  ),
  ..."tail web|tail web stderr|tail -5 web|tail nope|tail stubborn|tail shop:till".split("|"),
  ..."start web|start nope|start nope:*|start pool|start missing|start plain|start shop:till|tail shop:till|tail shop:till stderr".split(
    "|",
  ),
  ..."stop web|stop web|status web|stop nope|stop nope:*|stop once|stop stubborn|stop pool:pool_01|signal HUP web".split(
    "|",
  ),
  ..."start web stubborn|start pool:*|restart web|restart shop:*|restart nope|signal HUP web".split("|"),
  ["tail web", /reloaded/],
  ..."signal NOPE web|signal HUP nope|signal CONT pool:*|signal 18 all|clear web|tail web|clear nope|clear events|signal KILL web".split(
    "|",
  ),
  ["tail events stderr", /RUNNING processname:web/],
  "clear events",
  "start crash",
  ["tail events stderr", /STATE_FATAL/],
  ["maintail -60", /too many/],
  ..."reread|add web|add nope|remove web|remove nope|remove crash missing plain|avail|reread|add crash".split("|"),
  { include: "[program:extra]\ncommand=sleep 600\n" },
  "update",
  ["status", settled],
  { include: "[program:extra]\ncommand=sleep 601\n" },
  "reread",
  "update extra",
  ["status extra", /RUNNING/],
  { include: "" },
  ..."reread|update|clear all|stop all|status|start all|reload".split("|"),
  ["status", new RegExp(`(?=[^]*Not started)${settled.source}`)],
];

const pythonClient = `
import sys, time, xmlrpc.client
from supervisor.xmlrpc import SupervisorTransport
rpc = xmlrpc.client.ServerProxy("http://localhost", SupervisorTransport(None, None, "unix://" + sys.argv[1] + "/rpc.sock"))
api = rpc.supervisor
print(rpc.system.listMethods(), api.getState(), sorted(set(api.getProcessInfo("web")) - {"node"}), sorted(api.getAllConfigInfo()[0]))
print(api.sendProcessStdin("shop:cart", "typed\\n"))
while "typed" not in api.readProcessStderrLog("events", 0, 0): time.sleep(0.1)
print(api.readProcessStderrLog("events", 0, 0).split("PROCESS_LOG")[1])
calls = [("tailProcessStdoutLog", "shop:cart", *span) for span in [(0, 3), (2, 100), (6, 5)]]
calls += [("readProcessLog", "shop:cart", *span) for span in [(1, 2), (-2, 0), (-2, 1), (99, 0)]]
calls += [("nope",), ("getState", 1), ("startProcess",), ("sendProcessStdin", "once", "x"), ("getProcessInfo", "shop:*")]
for result in rpc.system.multicall([{"methodName": "supervisor." + name, "params": params} for name, *params in calls]): print(result)
`;

/** Masks pids and times. supervisord lists the results for several processes in the order in which they finish, and the last error decides the exit status. */
function masked(command: string, output: string): string {
  const text = output
    .replaceAll(/(?<=^|pid[ :])[1-9]\d*/gm, "PID")
    .replaceAll(/uptime [\d:]+|\w{3} \d\d \d\d:\d\d [AP]M/g, "TIME");
  if (!/^(?:start|stop|restart) .*(?:all|\*)/.test(command)) return text;
  const hasSeveralErrors = text.split("ERROR").length > 2;
  return (hasSeveralErrors ? text.replace(/^exit [1-9]$/m, "exit with an error") : text).split("\n").sort().join("\n");
}

async function startBoth(): Promise<readonly string[]> {
  const folder = workspace();
  const real = join(folder, "real");
  const face = join(folder, "face");
  for (const directory of [real, face]) {
    mkdirSync(directory);
    writeFileSync(join(directory, "supervisord.conf"), config);
    writeFileSync(join(directory, "listener.sh"), listenerScript);
  }
  const supervisord = spawn("supervisord", ["-c", join(real, "supervisord.conf")], { stdio: "ignore" });
  const exited = once(supervisord, "exit");
  onTestFinished(async () => {
    supervisord.kill();
    await exited;
  });
  const flags = [...solo, "--listen", "127.0.0.1:0"];
  await untilReady(supervisorNode(face, flags, `&config=${face}/supervisord.conf`).node);
  return [real, face];
}

async function followWeb(directory: string): Promise<string> {
  const tail = spawn("supervisorctl", ctlArguments(directory, "tail -f web"), {
    env: { ...process.env, PYTHONUNBUFFERED: "1" },
  });
  onTestFinished(() => void tail.kill());
  let output = "";
  tail.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const shown = (count: number) =>
    until("tail -f", async () => (output.split("0027\n").length > count ? output : undefined));
  await shown(1);
  await supervisorctl(directory, "restart web");
  return shown(2);
}

describe.skipIf(!hasSupervisor)("an unmodified supervisorctl", () => {
  test("gets the same answers from supervisord and from the face", async () => {
    const servers = await startBoth();
    const compare = async (command: string, run = (directory: string) => supervisorctl(directory, command)) => {
      const [real = "", face = ""] = await Promise.all(servers.map(run));
      expect.soft(masked(command, face), command).toBe(masked(command, real));
    };
    for (const step of steps) {
      if (typeof step === "string") await compare(step);
      else if ("include" in step)
        for (const directory of servers) writeFileSync(join(directory, "extra.ini"), step.include);
      else await compare(step[0], (directory) => outputMatching(directory, ...step));
    }
    await compare(
      "Python client",
      async (directory) =>
        (await promisify(execFile)("/usr/bin/python3", ["-c", pythonClient, directory], { timeout: 60_000 })).stdout,
    );
    await compare("tail -f", followWeb);
    await compare("shutdown");
  });
});

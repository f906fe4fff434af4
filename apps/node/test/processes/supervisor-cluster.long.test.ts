import { mkdirSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { stableListen, workspace } from "./daemons.ts";
import { outputMatching, hasSupervisor, listenerScript, supervisorctl, supervisorNode } from "./supervised.ts";
import { untilReady } from "./test-node.ts";

const config = `[program:count]
command=sh -c 'echo on %(host_node_name)s; for i in $(seq 3000); do echo $i; sleep 0.2; done'
revoada_nodes=n2,n3
autorestart=false
[program:idle]
command=sleep 600
process_name=idle%(process_num)d
numprocs=2
revoada_nodes=n2,n3
[eventlistener:events]
command=sh %(here)s/listener.sh
events=PROCESS_STATE_EXITED,TICK_5,PROCESS_GROUP,REMOTE_COMMUNICATION
revoada_nodes=n1
`;

const remoteEvent = `<methodCall><methodName>supervisor.sendRemoteCommEvent</methodName>
<params><param><value>a</value></param><param><value>b</value></param></params></methodCall>`;

async function cluster(folder: string) {
  const start = (name: string, ...flags: string[]) => {
    mkdirSync(join(folder, name), { recursive: true });
    return supervisorNode(join(folder, name), ["--name", name, ...flags]);
  };
  const n1 = start("n1", ...(await stableListen()), "--bootstrap");
  await n1.node.status();
  const others = new Map<string, typeof n1>();
  for (const name of ["n2", "n3"])
    others.set(name, start(name, ...(await stableListen()), "--join", join(n1.node.directory, "join-token")));
  await untilReady(n1.node, ...Array.from(others.values(), ({ node }) => node));
  return { n1, others, start };
}

describe.skipIf(!hasSupervisor)("supervised programs on three nodes", () => {
  test("survive a daemon restart, and move with their state when the machine dies", async () => {
    const folder = workspace();
    const { n1, others, start } = await cluster(folder);
    const cli = (...words: string[]) => revoada(...words, "--data-dir", n1.node.directory);
    const ctl = (command: string) => supervisorctl(n1.directory, command);
    const shows = (command: string, pattern: RegExp) => outputMatching(n1.directory, command, pattern);
    writeFileSync(join(folder, "listener.sh"), listenerScript);
    writeFileSync(join(folder, "app.conf"), config);
    expect(await cli("apply", "-f", join(folder, "app.conf"))).toMatchObject({ code: 0, err: "" });
    await shows("status", /^(?:.*RUNNING.*\n){4}$/);
    await ctl("stop idle:*");
    const host = /on (n\d)/.exec(await ctl("tail count"))![1]!;
    expect((await cli("get", "processes")).out).toMatch(new RegExp(`count +RUNNING +${host}`));

    writeFileSync(join(folder, "late.conf"), "[program:late]\ncommand=true\nautostart=false");
    await cli("apply", "-f", join(folder, "late.conf"));
    await shows("tail events stderr", /ADDED groupname:late/);
    expect(await ctl("remove late")).toContain("removed");
    await shows("tail events stderr", /REMOVED groupname:late/);
    request({ socketPath: join(n1.directory, "rpc.sock"), path: "/RPC2", method: "POST" }).end(remoteEvent);
    await shows("tail events stderr", /ADDED groupname:late[^]*REMOVED groupname:late[^]*type:a\nb[^]*TICK_5 when:\d+/);

    const pid = await ctl("pid count");
    await others.get(host)!.node.stop();
    const restarted = start(host);
    await untilReady(restarted.node);
    const [, ...numbers] = (await shows("tail -99999 count", /\n60\n/)).trim().split("\n");
    expect(numbers).toEqual(numbers.map((_, index) => String(index + 1)));
    expect(await ctl("pid count")).toBe(pid);

    await restarted.node.daemon.cutPower();
    await shows("tail count", new RegExp(`^on (?!${host})`));
    await shows("tail events stderr", /EXITED processname:count .* expected:0/);
    await shows("status", /count +RUNNING[^]*idle0 +STOPPED[^]*idle1 +STOPPED/);

    expect(await cli("delete", "-f", join(folder, "app.conf"))).toMatchObject({ code: 0 });
    await shows("status", /^$/);
  });
});

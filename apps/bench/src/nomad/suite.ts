/** The Nomad API of three daemons, beside three Nomad servers. Both check a token, over plain HTTP. */
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { closely, until } from "@revoada/harness";
import { compareBuilds } from "../against/compare.ts";
import { type Access, variables } from "../bursts/clients.ts";
import { compareWithPeer } from "../bursts/compare.ts";
import type { Operation, System } from "../bursts/plan.ts";
import { formDaemons } from "../faces/daemons.ts";
import type { Scope } from "../scope.ts";
import { nomadVersion, startNomad } from "./servers.ts";

const callers = 32;
const turnMs = 900;
const patienceMs = 60_000;

const operations: readonly Operation[] = [
  { name: "write a variable", verb: "put", callers, count: variables, warmCount: 4_000, turnMs, aims: { later: 1 } },
  { name: "read a variable", verb: "get", callers, count: 3_000, warmCount: 8_000, turnMs, aims: { later: 1 } },
  {
    name: "register a job",
    verb: "register",
    callers: 16,
    count: 100,
    warmCount: 400,
    turnMs,
    hasBackgroundWork: true,
    aims: { later: 0.7 },
  },
];

/** Makes `token` the first management token. */
async function bootstrap(url: string, token: string): Promise<Access> {
  const response = await fetch(`${url}/v1/acl/bootstrap`, {
    method: "PUT",
    body: JSON.stringify({ BootstrapSecret: token }),
    signal: AbortSignal.timeout(patienceMs),
  });
  const answer = await response.text();
  if (!response.ok) throw new Error(`failed to bootstrap the ACLs of ${url}: ${answer}`);
  return { api: "nomad", url, token };
}

async function startOurs(stack: AsyncDisposableStack, command: string): Promise<System> {
  const { leader, members } = await formDaemons(stack, command, ["--face", "nomad?listen=127.0.0.1:0"]);
  const url = await until(
    "the Nomad API",
    async () => (await leader.status()).faces[0]?.endpoints[0],
    closely(patienceMs),
  );
  const token = await readFile(join(leader.directory, "faces/nomad/bootstrap-token"), "utf8");
  return { access: await bootstrap(url, token.trim()), members };
}

async function startPeer(stack: AsyncDisposableStack): Promise<System> {
  const { url, members } = await startNomad(stack);
  return { access: await bootstrap(url, randomUUID()), members };
}

export async function measure(scope: Scope): Promise<string> {
  if (scope.builds !== undefined) return await compareBuilds({ operations, startOurs }, scope.builds, scope);
  const version = nomadVersion();
  if (version === undefined) return "Not measured: `nomad` is not on the path.";
  return await compareWithPeer({ operations, rounds: 3, peerName: `Nomad ${version}`, startPeer, startOurs }, scope);
}

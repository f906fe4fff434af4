import { isFabricError, type Lease, type LeaseId, type ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import type { NodeClient } from "../../client.ts";
import { CliValueError } from "../../errors.ts";
import type { ArgumentSpec, CommandSpec, Invocation } from "../command.ts";
import { renderTable, type Cell } from "../output.ts";
import { clientFlags, onNode, outputOf, parseDuration, parseLease, pause, show, withNode } from "./common.ts";

const leaseArgument: ArgumentSpec = { name: "LEASE", required: true };
/** Renewals per TTL, so that two may be lost. */
const renewalsPerLease = 3;
/** How soon a renewal that failed is tried again. */
const retryMs = 500;
/** Error codes treated as transient in addition to retryable errors. */
const passing = ["NODE_UNREACHABLE", "CONTROL_CLOSED", "CONTROL_TIMEOUT"];

function leaseOf({ arguments: [text = ""] }: Invocation): LeaseId {
  return parseLease(text, "LEASE");
}

function seconds(milliseconds: number): string {
  return `${Number((milliseconds / 1000).toFixed(1))} s`;
}

function tokenOf({ token }: Lease): string {
  return `${token.term}/${token.index}`;
}

const grantCommand: CommandSpec = {
  path: ["lease", "grant"],
  summary: "grant a lease; resources attached to it are deleted when it ends",
  details: [
    "A lease ends when it is revoked or not renewed within its TTL. It never expires early, but may expire late after a",
    "leader change. With --duty it also locks a name and returns a token for --fence. The names in duty list",
    "are such locks: holding one by hand stops the masters from running that duty.",
  ],
  arguments: [{ name: "TTL", required: true }],
  flags: [
    { name: "duty", value: "NAME", summary: "a name to lock, such as reports" },
    { name: "holder", value: "TEXT", summary: "a label for lease list, at most 128 characters" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada lease grant 60s", meaning: "from 1s to 30d" },
    {
      command: "revoada lease grant 30s --duty reports --holder $HOSTNAME",
      meaning: "exits with 6 if the name is locked",
    },
  ],
  run: (invocation) => {
    const [text = ""] = invocation.arguments;
    const ttlMs = parseDuration(text, "TTL");
    const duty = invocation.value("duty");
    const holder = invocation.value("holder");
    const named = { ...(duty === undefined ? {} : { duty }), ...(holder === undefined ? {} : { holder }) };
    return withNode(invocation, async (node) => {
      const lease = await node.face.leases.grant({ ttlMs, ...named }, { signal: invocation.io.signal });
      show(invocation, lease, () => {
        const held = duty === undefined ? "" : `, holding ${duty} under ${tokenOf(lease)}`;
        return `lease ${lease.id} granted for ${seconds(lease.ttlMs)}${held}\n`;
      });
    });
  },
};

const revokeCommand: CommandSpec = {
  path: ["lease", "revoke"],
  summary: "revoke a lease and delete its resources in one revision",
  arguments: [leaseArgument],
  flags: clientFlags,
  examples: [{ command: "revoada lease revoke 1042", meaning: "exits with 4 if it has already ended" }],
  run: (invocation) => {
    const lease = leaseOf(invocation);
    return withNode(invocation, async (node) => {
      const { revision } = await node.face.leases.revoke(lease, { signal: invocation.io.signal });
      show(invocation, { lease, revision }, () => `lease ${lease} revoked at revision ${revision}\n`);
    });
  },
};

function tellRenewal(invocation: Invocation, lease: LeaseId, ttlMs: number): void {
  const line =
    outputOf(invocation) === "json" ? JSON.stringify({ lease, ttlMs }) : `lease ${lease} renewed for ${seconds(ttlMs)}`;
  invocation.io.stdout.write(`${line}\n`);
}

/** Connects for each renewal, because the daemon may restart in between. */
async function renew(invocation: Invocation, lease: LeaseId): Promise<number> {
  const { signal } = invocation.io;
  const { ttlMs } = await withNode(invocation, (node) => node.face.leases.keepAlive(lease, { signal }));
  tellRenewal(invocation, lease, ttlMs);
  return ttlMs;
}

/** Renews until interrupted. Rejects if the lease has ended or was not renewed within its TTL. */
async function keepAlive(invocation: Invocation, lease: LeaseId): Promise<void> {
  const { signal, stderr } = invocation.io;
  let sentMs = performance.now();
  let ttlMs = await renew(invocation, lease);
  let goodUntilMs = sentMs + ttlMs;
  await pause(ttlMs / renewalsPerLease, signal);
  for (;;) {
    sentMs = performance.now();
    try {
      ttlMs = await renew(invocation, lease);
      goodUntilMs = sentMs + ttlMs;
    } catch (error) {
      const mayPass = isFabricError(error) && (error.retryable || passing.includes(error.code));
      if (!mayPass || performance.now() + retryMs >= goodUntilMs) throw error;
      stderr.write(`lease ${lease} not renewed, trying again: ${error.code}: ${error.message}\n`);
      await pause(retryMs, signal);
      continue;
    }
    await pause(ttlMs / renewalsPerLease, signal);
  }
}

const keepAliveCommand: CommandSpec = {
  path: ["lease", "keep-alive"],
  summary: "keep renewing a lease until Ctrl-C",
  details: [
    "Renews three times per TTL. Renewals go to the leader and are not written to the log. Without a quorum",
    "or a daemon, the command retries until the lease expires.",
  ],
  arguments: [leaseArgument],
  flags: [{ name: "once", summary: "renew it once" }, ...clientFlags],
  examples: [
    { command: "revoada lease keep-alive 1042", meaning: "exit code 4 once it has ended" },
    { command: "revoada lease keep-alive 1042 --once", meaning: "for scripts with their own timer" },
  ],
  run: async (invocation) => {
    const lease = leaseOf(invocation);
    if (outputOf(invocation) === "yaml") throw new CliValueError("--output: keep-alive writes lines, expected json");
    if (invocation.has("once")) {
      await renew(invocation, lease);
      return;
    }
    try {
      await keepAlive(invocation, lease);
    } catch (error) {
      if (!invocation.io.signal.aborted) throw error;
    }
  },
};

async function resourcesOf(node: NodeClient, lease: LeaseId, signal: AbortSignal): Promise<readonly ResourceRef[]> {
  const all: ResourceRef[] = [];
  let after: ResourceRef | undefined;
  do {
    const page = await node.face.leases.resources(lease, { signal, ...(after === undefined ? {} : { after }) });
    all.push(...page.resources);
    after = page.next;
  } while (after !== undefined);
  return all;
}

const timeToLiveCommand: CommandSpec = {
  path: ["lease", "timetolive"],
  summary: "show the remaining TTL of a lease",
  arguments: [leaseArgument],
  flags: [{ name: "keys", summary: "list the attached resources" }, ...clientFlags],
  examples: [
    { command: "revoada lease timetolive 1042", meaning: "exits with 4 if it has ended" },
    { command: "revoada lease timetolive 1042 --keys", meaning: "with the attached resources" },
  ],
  run: (invocation) => {
    const id = leaseOf(invocation);
    const { signal } = invocation.io;
    return withNode(invocation, async (node) => {
      const status = await node.face.leases.timeToLive(id, { signal });
      const resources = invocation.has("keys") ? await resourcesOf(node, id, signal) : undefined;
      show(invocation, { ...status, ...(resources === undefined ? {} : { resources }) }, () => {
        const { ttlMs, remainingMs, keys, duty } = status;
        const held = duty === undefined ? "" : `, holding ${duty} under ${tokenOf(status)}`;
        const head = `lease ${id} of ${seconds(ttlMs)}, ${seconds(remainingMs)} left, keys: ${keys}${held}\n`;
        return [head, ...(resources ?? []).map((ref) => `  ${formatResourceRef(ref)}\n`)].join("");
      });
    });
  },
};

function rowOf(lease: Lease): readonly Cell[] {
  const { id, ttlMs, keys, duty, holder } = lease;
  return [String(id), seconds(ttlMs), String(keys), duty ?? "-", tokenOf(lease), holder ?? "-"];
}

const listCommand: CommandSpec = {
  path: ["lease", "list"],
  summary: "list all leases, including those of duties",
  flags: clientFlags,
  examples: [{ command: "revoada lease list", meaning: "ids and holders" }],
  run: onNode(async (invocation, node) => {
    const leases: Lease[] = [];
    let after: LeaseId | undefined;
    do {
      const from = after === undefined ? {} : { after };
      const page = await node.face.leases.list({ signal: invocation.io.signal, ...from });
      leases.push(...page.leases);
      after = page.next;
    } while (after !== undefined);
    show(invocation, { leases }, (paint) =>
      leases.length === 0
        ? "no leases: revoada lease grant makes one\n"
        : renderTable(["LEASE", "TTL", "KEYS", "DUTY", "TOKEN", "HOLDER"], leases.map(rowOf), paint),
    );
  }),
};

/** The commands of `revoada lease`. */
export const leaseCommands: readonly CommandSpec[] = [
  grantCommand,
  revokeCommand,
  keepAliveCommand,
  timeToLiveCommand,
  listCommand,
];

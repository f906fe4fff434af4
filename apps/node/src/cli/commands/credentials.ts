import { join } from "node:path";
import type { CredentialLine, KeyReport, RevocationReport } from "@revoada/access";
import { dayMs, keyKinds } from "@revoada/access/internal";
import * as methods from "@revoada/host/internal/methods";
import type { Command } from "@revoada/service-kit";
import { ignore } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { textOf } from "../../config/text-file.ts";
import { CliUsageError, CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { makeOutputDirectory, readInput, readStdin, writeOutput } from "../files.ts";
import { type Cell, oneLine, type Paint, renderFacts, renderTable } from "../output.ts";
import { clientFlags, durationFlag, show, withNode } from "./common.ts";

const defaultOverlapMs = 7 * dayMs;
const maxFileBytes = 262_144;
const shownIdLength = 12;
/** A rotation re-encrypts all Secrets. */
const timeouts: Readonly<Record<string, number>> = { [methods.rotateSigningKeys.definition.name]: 600_000 };

const timeOf = (wallMs: number): string => new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");

/** Calls a control method and prints its result. `notes` go to stderr. */
function call<Input, Result, Parsed>(
  invocation: Invocation,
  command: Command<Input, Result, Parsed>,
  input: NoInfer<Input>,
  render: (result: Result, paint: Paint) => string,
  notes: (result: Result) => readonly string[] = () => [],
): Promise<void> {
  return withNode(invocation, async (node) => {
    const options = { signal: invocation.io.signal, timeoutMs: timeouts[command.definition.name] ?? 30_000 };
    const result = await command.call(node.control, input, options);
    show(invocation, result, (paint) => render(result, paint));
    for (const note of notes(result)) invocation.io.stderr.write(`${note}\n`);
  });
}

/** The lines that say what to rotate after a node is removed, by default this one. Ask before the removal, which this never prevents. */
export async function removalWarning({ io }: Invocation, node: NodeClient, id?: string): Promise<string> {
  const asked = methods.removalWarning.call(node.control, id, { signal: io.signal });
  const warning = await asked.catch(ignore("the removal goes on without the warning"));
  return typeof warning === "string" ? `warning: ${warning}\n` : "";
}

function renderKeys({ authority, tokenKey, previous }: KeyReport, paint: Paint): string {
  return renderFacts(
    [
      ["authority", `${authority.id}, valid until ${timeOf(authority.expiresMs)}`],
      ["token-key", tokenKey.id],
      ...previous.map(
        ({ kind, id, untilMs }) => [`previous ${kind}`, `${id}, accepted until ${timeOf(untilMs)}`] as const,
      ),
    ],
    paint,
  );
}

function rowOf({ id, type, user, groups, audiences, issuedMs, expiresMs, state }: CredentialLine): readonly Cell[] {
  return [
    id.slice(0, shownIdLength),
    type,
    user || "-",
    groups.join(",") || "-",
    audiences.join(",") || "-",
    timeOf(issuedMs),
    timeOf(expiresMs),
    { text: state, style: state === "valid" ? "green" : "yellow" },
  ];
}

async function readText(invocation: Invocation, file: string): Promise<string> {
  const bytes = await (file === "-" ? readStdin(invocation, maxFileBytes) : readInput(invocation, file, maxFileBytes));
  return textOf(bytes, file);
}

/** Makes a key, has the cluster sign its certificate, and writes both with the authority's. */
function createCertificate(invocation: Invocation, directory: string, order: methods.CredentialOrder): Promise<void> {
  return withNode(invocation, async (node) => {
    const { signal } = invocation.io;
    await makeOutputDirectory(invocation, directory);
    const { createRequest } = await import("@revoada/access/internal");
    const { privateKey, request } = await createRequest();
    const { authority, certificate } = await methods.signCertificate.call(
      node.control,
      { ...order, request },
      { signal },
    );
    const write = async (name: string, pem: string, mode?: number): Promise<string> => {
      await writeOutput(invocation, join(directory, name), Buffer.from(`${pem.trimEnd()}\n`), mode);
      return join(directory, name);
    };
    const files = {
      authority: await write("ca.crt", authority),
      certificate: await write("client.crt", certificate),
      key: await write("client.key", privateKey, 0o600),
    };
    show(invocation, files, (paint) => renderFacts(Object.entries(files), paint));
  });
}

async function revoke(invocation: Invocation): Promise<void> {
  const ids = invocation.arguments;
  const users = invocation.values("user");
  const files = invocation.values("file");
  if (Math.min(ids.length, 1) + users.length + files.length !== 1)
    throw new CliValueError("give either ids, or one --user, or one --file");
  const [user] = users;
  const [file] = files;
  const named: methods.Revocation = user === undefined ? { by: "ids", ids } : { by: "user", user };
  const order: methods.Revocation = file === undefined ? named : { by: "text", text: await readText(invocation, file) };
  const render = ({ revoked }: RevocationReport): string =>
    [
      ...revoked.map(
        ({ type, id, user: owner }) => `revoked ${type} ${id.slice(0, shownIdLength)}${owner && ` of ${owner}`}`,
      ),
      ...(user === undefined ? [] : [`revoked any unlisted credentials of ${user}`]),
    ]
      .map((line) => `${oneLine(line)}\n`)
      .join("");
  return call(invocation, methods.revokeCredentials, order, render, ({ revoked }) => [
    ...(revoked.length === 0 ? [`note: no listed credential belongs to ${user}; check the name`] : []),
  ]);
}

function rotate(invocation: Invocation): Promise<void> {
  const [key] = invocation.arguments;
  const given = durationFlag(invocation, "overlap");
  if (invocation.has("now") && given !== undefined)
    throw new CliValueError("--now means no overlap; leave out --overlap");
  const overlapMs = invocation.has("now") ? 0 : (given ?? defaultOverlapMs);
  const outdated = { authority: "client certificates", "token-key": "kubeconfigs and tokens" }[key ?? ""];
  const replace = `replace users' ${outdated ?? "kubeconfigs, tokens and client certificates"}`;
  return call(invocation, methods.rotateSigningKeys, { key, overlapMs }, renderKeys, () => [
    overlapMs === 0
      ? `next: ${replace}; the old ones are refused`
      : `next: ${replace}; revoada credential retire ends the overlap`,
    "note: the encryption key was rotated too; back up encryption.key again",
  ]);
}

/** `revoada credential …`: users' tokens and client certificates, and the keys that sign them. */
export const credentialCommands: readonly CommandSpec[] = [
  {
    path: ["credential", "create"],
    printsSecrets: true,
    summary: "print a new token for a user, or write a client certificate",
    details: ["Needs no face. Join tokens for nodes come from revoada token create."],
    flags: [
      { name: "user", value: "NAME", summary: "the user name in the credential (required)" },
      { name: "group", value: "NAME", summary: "a group of the user; repeatable", repeatable: true },
      { name: "audience", value: "NAME", summary: "the API that the token is for; repeatable", repeatable: true },
      { name: "ttl", value: "DURATION", summary: "how long it is valid (default: 30d; a certificate: 365d)" },
      {
        name: "certificate",
        value: "DIR",
        summary: "instead of a token, write ca.crt, client.crt and client.key there",
        completes: "directory",
      },
      ...clientFlags,
    ],
    examples: [
      { command: "revoada credential create --user anna --audience config-http", meaning: "for one face only" },
      {
        command: "revoada credential create --user app --group etcd:readwrite --certificate app",
        meaning: "for etcdctl",
      },
    ],
    run(invocation) {
      const user = invocation.value("user");
      if (user === undefined) throw new CliUsageError("CLI_MISSING_FLAG", "credential create needs --user");
      const groups = invocation.values("group");
      const audiences = invocation.values("audience");
      const order = { user, groups, ttlMs: durationFlag(invocation, "ttl") };
      const directory = invocation.value("certificate");
      if (directory !== undefined && audiences.length > 0)
        throw new CliValueError("a certificate has no audience; leave out --audience");
      if (directory !== undefined) return createCertificate(invocation, directory, order);
      return call(invocation, methods.createCredential, { ...order, audiences }, ({ token }) => `${token}\n`);
    },
  },
  {
    path: ["credential", "list"],
    summary: "list users' tokens and client certificates, without their secrets",
    details: ["Tokens of service accounts, and credentials from releases without this command, are not listed."],
    flags: clientFlags,
    examples: [{ command: "revoada credential list", meaning: "ids, users and expiry" }],
    run: (invocation) =>
      call(invocation, methods.listCredentials, undefined, ({ credentials }, paint) => {
        const headings = ["ID", "TYPE", "USER", "GROUPS", "AUDIENCE", "ISSUED", "EXPIRES", "STATE"];
        return credentials.length === 0 ? "no credentials\n" : renderTable(headings, credentials.map(rowOf), paint);
      }),
  },
  {
    path: ["credential", "revoke"],
    summary: "revoke tokens or client certificates, and end their watches and streams",
    details: ["--user and --file also reach credentials that are not listed. A revocation cannot be undone."],
    arguments: [{ name: "ID", required: false, repeatable: true }],
    flags: [
      { name: "user", value: "NAME", summary: "all credentials that this user has now", repeatable: true },
      {
        name: "file",
        short: "f",
        value: "FILE",
        summary: "the one in this token file, kubeconfig or certificate; - for stdin",
        completes: "file",
        repeatable: true,
      },
      ...clientFlags,
    ],
    examples: [
      { command: "revoada credential revoke 3f9a61c2", meaning: "by id or unique id prefix" },
      { command: "revoada credential revoke --user admin", meaning: "then make a new kubeconfig" },
      { command: "revoada credential revoke --file leaked.kubeconfig", meaning: "by a copy of it" },
    ],
    run: revoke,
  },
  {
    path: ["credential", "rotate"],
    summary: "replace the certificate authority and the token key, or one of them",
    details: [
      "Run it on a master. Servers and pods get new certificates and tokens by themselves. Users' credentials work until the overlap ends.",
      "To shut out a former master, remove it first.",
    ],
    arguments: [{ name: "KEY", required: false, choices: keyKinds }],
    flags: [
      { name: "overlap", value: "DURATION", summary: "how long old credentials are accepted (default: 7d)" },
      { name: "now", summary: "refuse old credentials at once" },
      ...clientFlags,
    ],
    examples: [
      { command: "revoada credential rotate", meaning: "both keys, with a week to replace kubeconfigs" },
      { command: "revoada credential rotate token-key --now", meaning: "end every token" },
    ],
    run: async (invocation) => rotate(invocation),
  },
  {
    path: ["credential", "retire"],
    summary: "end the overlap of a rotation: refuse all that the previous keys signed",
    details: ["Run it on a master. revoada credential list shows the credentials that still depend on them."],
    flags: clientFlags,
    examples: [{ command: "revoada credential retire", meaning: "once users have new kubeconfigs" }],
    run: (invocation) => call(invocation, methods.retireSigningKeys, undefined, renderKeys),
  },
  {
    path: ["credential", "status"],
    summary: "show the certificate authority, the token key and their overlaps",
    flags: clientFlags,
    examples: [{ command: "revoada credential status", meaning: "also says until when previous keys are accepted" }],
    run: (invocation) => call(invocation, methods.credentialStatus, undefined, renderKeys),
  },
  {
    path: ["credential", "authority"],
    summary: "print the certificates by which clients verify the cluster's servers",
    flags: clientFlags,
    examples: [{ command: "revoada credential authority > ca.crt", meaning: "during an overlap, old and new" }],
    run: (invocation) =>
      call(invocation, methods.certificateAuthority, undefined, ({ certificate }) => `${certificate.trimEnd()}\n`),
  },
];

/** Reads kubeconfig files as kubectl does. No error quotes a credential. */
import { dirname, resolve } from "node:path";
import { readYaml } from "@revoada/format/internal";
import { isRecord } from "@revoada/utils";
import { runProgram } from "@revoada/utils/node";
import type { CliIo } from "../cli/io.ts";
import { readTextFile } from "../config/text-file.ts";
import { ConfigInvalidError } from "../errors.ts";

export const maxKubeconfigBytes: number = 16 * 1024 * 1024;

/** Ignoring one of these would reach the server by another way, or with other rights. */
const unsupportedFields = ["proxy-url", "auth-provider", "username", "as", "as-uid", "as-groups"];
/** A plugin may wait for a login in the browser. */
const pluginTimeoutMs = 300_000;

export interface KubeconfigFile {
  readonly path: string;
  readonly text: string;
}

interface Credentials {
  readonly token: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/** Where an API is, and how both sides prove who they are. Certificates and keys are PEM. */
export interface Endpoint extends Credentials {
  readonly server: URL;
  readonly serverName: string | undefined;
  readonly authority: string | undefined;
  readonly skipVerify: boolean;
}

/** A mapping in the file at `path`. */
interface Section {
  readonly path: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

function textOf({ fields }: Section, name: string): string | undefined {
  const value = fields[name];
  return typeof value === "string" && value !== "" ? value : undefined;
}

function listOf({ fields }: Section, name: string): readonly unknown[] {
  const value = fields[name];
  return Array.isArray(value) ? value : [];
}

function sectionOf({ path, fields }: Section, name: string): Section {
  const value = fields[name];
  return { path, fields: isRecord(value) ? value : {} };
}

function parse({ path, text }: KubeconfigFile): Section {
  try {
    const [document] = readYaml(text);
    const fields = document?.value ?? {};
    if (isRecord(fields)) return { path, fields };
  } catch {
    // The reader's error could quote a token.
  }
  throw new ConfigInvalidError(path, "expected a mapping in YAML or JSON");
}

/** The first file that has the name wins. */
function findEntry(files: readonly Section[], type: string, name: string | undefined): Section {
  for (const file of files) {
    const fields = listOf(file, `${type}s`)
      .filter(isRecord)
      .find((one) => one["name"] === name);
    if (fields === undefined) continue;
    const entry = sectionOf({ path: file.path, fields }, type);
    const unsupported = unsupportedFields.find((field) => entry.fields[field]);
    if (unsupported === undefined) return entry;
    throw new ConfigInvalidError(file.path, `${unsupported} of ${type} ${name} is not supported`);
  }
  const problem = name === undefined ? `no ${type} is selected` : `there is no ${type} ${name}`;
  throw new ConfigInvalidError(files.map(({ path }) => path).join(", "), problem);
}

async function fileOf(section: Section, name: string): Promise<string | undefined> {
  const path = textOf(section, name);
  return path && (await readTextFile(resolve(dirname(section.path), path), maxKubeconfigBytes));
}

async function pemOf(section: Section, name: string): Promise<string | undefined> {
  const data = textOf(section, `${name}-data`);
  return data === undefined ? await fileOf(section, name) : Buffer.from(data, "base64").toString();
}

/** Runs a credential plugin, such as kubelogin. */
async function askPlugin(plugin: Section, command: string, io: CliIo): Promise<Credentials> {
  const request = { apiVersion: textOf(plugin, "apiVersion"), kind: "ExecCredential", spec: { interactive: false } };
  const variables = listOf(plugin, "env")
    .filter(isRecord)
    .map(({ name, value }) => [String(name), String(value)] as const);
  const program = command.includes("/") ? resolve(dirname(plugin.path), command) : command;
  const result = await runProgram([program, ...listOf(plugin, "args").map(String)], io, {
    variables: { ...Object.fromEntries(variables), KUBERNETES_EXEC_INFO: JSON.stringify(request) },
    timeoutMs: pluginTimeoutMs,
    errors: io.stderr,
  });
  if (result?.isSuccess !== true)
    throw new ConfigInvalidError(plugin.path, `the plugin ${command} ${result ? "failed" : "is not installed"}`);
  const status = sectionOf(parse({ path: `the output of ${command}`, text: result.stdout }), "status");
  return {
    token: textOf(status, "token"),
    cert: textOf(status, "clientCertificateData"),
    key: textOf(status, "clientKeyData"),
  };
}

async function credentialsOf(user: Section, io: CliIo): Promise<Credentials> {
  const plugin = sectionOf(user, "exec");
  const command = textOf(plugin, "command");
  if (command !== undefined) return askPlugin(plugin, command, io);
  return {
    token: ((await fileOf(user, "tokenFile")) ?? textOf(user, "token"))?.trim(),
    cert: await pemOf(user, "client-certificate"),
    key: await pemOf(user, "client-key"),
  };
}

/** The endpoint of a context, by default the current one. Rejects with `CONFIG_INVALID`. */
export async function endpointOf(
  sources: readonly KubeconfigFile[],
  contextName: string | undefined,
  io: CliIo,
): Promise<Endpoint> {
  const files = sources.map(parse);
  const current = files.map((file) => textOf(file, "current-context")).find(Boolean);
  const context = findEntry(files, "context", contextName ?? current);
  const cluster = findEntry(files, "cluster", textOf(context, "cluster"));
  const server = URL.parse(textOf(cluster, "server") ?? "");
  if (server?.protocol !== "https:") throw new ConfigInvalidError(cluster.path, "server: expected https://HOST:PORT");
  return {
    server,
    serverName: textOf(cluster, "tls-server-name"),
    authority: await pemOf(cluster, "certificate-authority"),
    skipVerify: cluster.fields["insecure-skip-tls-verify"] === true,
    ...(await credentialsOf(findEntry(files, "user", textOf(context, "user")), io)),
  };
}

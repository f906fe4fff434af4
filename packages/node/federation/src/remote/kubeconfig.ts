import { FabricError, InvalidValueError } from "@revoada/fabric";
import { readYaml } from "@revoada/format/internal";
import { checkOptions } from "../options.ts";
import { at, listAt, textAt } from "./json.ts";

/** Where a cluster's API is, and how both sides prove who they are. */
export interface Endpoint {
  readonly server: URL;
  /** As PEM. */
  readonly authority: string;
  readonly token: string;
}

/** Reads one context of a kubeconfig as `revoada kubeconfig` writes it. No error quotes the token. */
export function readKubeconfig(text: string, contextName: string | undefined): Endpoint {
  const config = parse(text);
  const entry = (type: string, name: string, known: readonly string[]): unknown => {
    const found = listAt(config, `${type}s`).find((one) => at(one, "name") === name);
    if (found === undefined) throw new InvalidValueError("kubeconfig", name, `the name of one of its ${type}s`);
    checkOptions(`kubeconfig.${type}`, at(found, type), known);
    return at(found, type);
  };
  const context = entry("context", contextName ?? textAt(config, "current-context"), ["cluster", "user"]);
  const cluster = entry("cluster", textAt(context, "cluster"), ["server", "certificate-authority-data"]);
  const token = textAt(entry("user", textAt(context, "user"), ["token"]), "token");
  const server = URL.parse(textAt(cluster, "server"));
  const authority = Buffer.from(textAt(cluster, "certificate-authority-data"), "base64").toString();
  if (server?.protocol !== "https:" || server.href !== `${server.origin}/`)
    throw invalid("a server as https://HOST:PORT");
  if (!authority.includes("BEGIN CERTIFICATE")) throw invalid("a certificate in certificate-authority-data");
  if (!/^[!-~]+$/.test(token)) throw invalid("a token");
  return { server, authority, token };
}

function parse(text: string): unknown {
  try {
    const [document] = readYaml(text.replace(/^\ufeff/, ""));
    if (at(document?.value, "contexts") !== undefined) return document?.value;
  } catch {
    // The reader's error could quote the token.
  }
  throw invalid("the text that revoada kubeconfig prints");
}

function invalid(expected: string): FabricError {
  return new FabricError("FABRIC_INVALID_VALUE", `kubeconfig: expected ${expected}`);
}

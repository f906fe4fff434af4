import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { SecureContext } from "node:tls";
import type { Variables } from "./proxy-settings.ts";

const defaultFile = "/etc/ssl/cert.pem";
const defaultDirectories = "/etc/ssl/certs:/etc/pki/tls/certs";
const pemBlock = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const contexts = new WeakMap<Variables, Promise<SecureContext>>();

/** Node's own reader of these files blocks the event loop for long enough to cause an election. */
async function readAuthorities(variables: Variables): Promise<readonly string[]> {
  const files = [variables["SSL_CERT_FILE"] || defaultFile];
  for (const directory of (variables["SSL_CERT_DIR"] || defaultDirectories).split(":"))
    files.push(...(await readdir(directory).catch(() => [])).map((name) => join(directory, name)));
  const found: string[] = [];
  for (const file of files) found.push(...((await readFile(file, "latin1").catch(() => "")).match(pemBlock) ?? []));
  return found;
}

async function createContext(variables: Variables): Promise<SecureContext> {
  const [tls, fromFiles] = await Promise.all([import("node:tls"), readAuthorities(variables)]);
  const fromKeychain = process.platform === "linux" ? [] : tls.getCACertificates("system");
  const all = [...tls.getCACertificates("default"), ...fromKeychain, ...fromFiles];
  return tls.createSecureContext({ ca: [...new Map(all.map((pem) => [pem.replaceAll(/\s/g, ""), pem])).values()] });
}

/** A TLS context that trusts the host's certificate authorities besides Node's. They are read once. */
export function hostTlsContext(variables: Variables): Promise<SecureContext> {
  const context = contexts.get(variables) ?? createContext(variables);
  contexts.set(variables, context);
  return context;
}

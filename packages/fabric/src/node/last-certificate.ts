import { createPrivateKey, X509Certificate } from "node:crypto";
import { retry } from "../util/retry.ts";
import { messageOf } from "../util/values.ts";
import { waitAtMost } from "../util/wait.ts";
import { keepCertificate, type KeepCertificateOptions, type ServerCredentials } from "./keep-certificate.ts";
import { readJsonFile, replaceFile } from "./state-file.ts";

/** With a quorum, a new certificate comes within this time, and no client sees one with outdated names. */
const patienceMs = 2_000;

/** As `keepCertificate`, but keeps a copy in `file` and starts with that if the cluster signs no new one, which needs a quorum. */
export async function keepLastCertificate(
  file: string,
  options: KeepCertificateOptions,
  install: (credentials: ServerCredentials) => void | Promise<void>,
): Promise<void> {
  const last = usableCredentials(file, options.clock.wallMs());
  const keep = (): Promise<void> =>
    keepCertificate(options, async (credentials) => {
      await install(credentials);
      try {
        replaceFile(file, JSON.stringify(credentials), 0o600);
      } catch (error) {
        // A server must start on a full disk too.
        options.logger.warn("failed to save a server's certificate", { file, error: messageOf(error) });
      }
    });
  if (last === undefined) return keep();
  const firstAttempt = Promise.withResolvers<void>();
  await install(last);
  void retry("failed to renew a server's certificate", options, () => keep().finally(firstAttempt.resolve));
  await waitAtMost(patienceMs, firstAttempt.promise, options);
}

/** Undefined if the file is missing or damaged, or its certificate has expired. */
function usableCredentials(file: string, nowMs: number): ServerCredentials | undefined {
  const { cert, key, ca } = readJsonFile<Partial<ServerCredentials> | null>(file) ?? {};
  if (typeof cert !== "string" || typeof key !== "string" || typeof ca !== "string") return undefined;
  try {
    const certificate = new X509Certificate(cert);
    const isUsable = certificate.checkPrivateKey(createPrivateKey(key)) && nowMs < Date.parse(certificate.validTo);
    return isUsable ? { cert, key, ca } : undefined;
  } catch {
    return undefined;
  }
}

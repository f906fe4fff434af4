/** A plan as people and monitors see it. */
import type { Metrics, ServiceProblem } from "@revoada/fabric";
import { type CertificateStatus, states } from "./conventions.ts";
import { secretId } from "./core/facts.ts";
import type { Assessment } from "./core/plan.ts";
import { serviceName } from "./host.ts";
import { formatTime } from "./objects/values.ts";

const maxProblems = 16;

/** The answer of `revoada https status`. It holds no secret. */
export interface HttpsReport {
  /** Absent while the service is off. */
  readonly settings?: {
    readonly server: string;
    readonly email: string;
    readonly challenge: "http-01" | "dns-01";
    readonly dns?: string | undefined;
    readonly domains: readonly string[];
  };
  /** The name of the master that orders certificates now. */
  readonly issuer?: string | undefined;
  readonly certificates: readonly (CertificateStatus & { readonly namespace: string })[];
}

function timeOf(atMs: number | undefined): string | undefined {
  return atMs === undefined ? undefined : formatTime(atMs);
}

export function statusOf({
  secret,
  hosts,
  state,
  message,
  nextTryMs,
  certificate,
  renewAtMs,
}: Assessment): CertificateStatus {
  const nextTry = state === "failing" ? timeOf(nextTryMs) : undefined;
  return {
    secret,
    hosts,
    state,
    message,
    nextTry,
    notAfter: timeOf(certificate?.notAfterMs),
    renewAt: timeOf(renewAtMs),
  };
}

function describe(assessment: Assessment, nowMs: number): string {
  const { certificate, message = "no attempt has finished" } = assessment;
  if (certificate === undefined) return `no certificate for ${secretId(assessment)}: ${message}`;
  const end = `${certificate.notAfterMs > nowMs ? "expires" : "expired"} at ${formatTime(certificate.notAfterMs)}`;
  return `the certificate ${secretId(assessment)} ${end} and is not renewed: ${message}`;
}

/** Only a late renewal fails health. A host that never had a certificate is its namespace's business. */
export function problemsOf(certificates: readonly Assessment[], nowMs: number): readonly ServiceProblem[] {
  return certificates
    .filter(({ isOverdue, message }) => isOverdue || message !== undefined)
    .toSorted((one, other) => Number(other.isOverdue) - Number(one.isOverdue))
    .slice(0, maxProblems)
    .map((one) => ({
      subject: serviceName,
      message: `${describe(one, nowMs)}. See: revoada https status`,
      failsHealth: one.isOverdue,
    }));
}

export function setGauges(metrics: Metrics, certificates: readonly Assessment[]): void {
  for (const state of states)
    metrics.gauge("revoada_https_certificates", certificates.filter((one) => one.state === state).length, { state });
  const endsMs = certificates.flatMap(({ certificate }) => certificate?.notAfterMs ?? []);
  metrics.gauge("revoada_https_first_expiry_timestamp_seconds", endsMs.length === 0 ? 0 : Math.min(...endsMs) / 1000);
}

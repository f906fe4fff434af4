/** Asks the authority when to renew a certificate (RFC 9773). lego would ask only as part of a renewal, and does not tell the answer. */
import { download } from "@revoada/fabric/node";
import type { RenewalWindow } from "./core/advice.ts";
import { hourMs } from "./core/history.ts";
import { HttpsError } from "./errors.ts";
import type { HttpsHost } from "./host.ts";
import { textAt } from "./objects/values.ts";
import type { Settings, Variables } from "./settings.ts";

const timeoutMs = 30_000;
const maxBodyBytes = 65_536;

export interface RenewalInfo {
  readonly window: RenewalWindow;
  /** When to ask again. */
  readonly retryAfterMs?: number | undefined;
  /** A page that says why the window is unusual. */
  readonly explanation?: string | undefined;
}

type Asker = Pick<HttpsHost, "clock" | "signal">;

async function getJson(
  url: string,
  { signal }: Asker,
  { ca }: Settings,
  variables: Variables,
): Promise<{ readonly value: unknown; readonly headers: Headers }> {
  const { status, headers, body } = await download(url, {
    ca,
    variables: { ...process.env, ...variables },
    signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
  });
  let bytes = Buffer.alloc(0);
  for await (const chunk of body) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > maxBodyBytes) throw new HttpsError("HTTPS_FAILED", `the answer of ${url} is too long`);
  }
  if (status !== 200) throw new HttpsError("HTTPS_FAILED", `${url} answers ${status}`);
  return { value: JSON.parse(bytes.toString()), headers };
}

/** Seconds, or a date (RFC 9110, section 10.2.3). */
function retryAfterMsOf(headers: Headers, nowMs: number): number | undefined {
  const text = headers.get("retry-after") ?? "";
  const waitMs = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs;
  return Number.isNaN(waitMs) ? undefined : waitMs;
}

/** Undefined if the authority has no such service. Rejects if it cannot be reached, or its answer is of no use. */
export async function fetchRenewalInfo(
  host: Asker,
  settings: Settings,
  variables: Variables,
  certificateId: string,
): Promise<RenewalInfo | undefined> {
  const directory = await getJson(settings.server, host, settings, variables);
  const base = textAt(directory.value, "renewalInfo");
  if (!base.startsWith("https://")) return undefined;
  const { value, headers } = await getJson(`${base.replace(/\/$/, "")}/${certificateId}`, host, settings, variables);
  const nowMs = host.clock.wallMs();
  // The usual renewal is right with any clock, and a window is not.
  if (Math.abs(Date.parse(headers.get("date") ?? "") - nowMs) > hourMs)
    throw new HttpsError("HTTPS_FAILED", `the authority's clock says ${headers.get("date")}; check this machine's`);
  const startMs = Date.parse(textAt(value, "suggestedWindow", "start"));
  const endMs = Date.parse(textAt(value, "suggestedWindow", "end"));
  if (!(startMs < endMs)) throw new HttpsError("HTTPS_FAILED", "the authority suggests no valid window");
  const explanation = textAt(value, "explanationURL") || undefined;
  return { window: { startMs, endMs }, retryAfterMs: retryAfterMsOf(headers, nowMs), explanation };
}

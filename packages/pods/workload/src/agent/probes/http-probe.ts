import type { IncomingMessage } from "node:http";
import { formatAddress } from "@revoada/utils";
import type { HttpGetAction } from "../../types/container.ts";

/** Kubelet's limits. */
const maxRequests = 10;
const maxBodyBytes = 10 * 1024;

const redirects: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

type Headers = Record<string, string | string[]>;

/** A repeated name is sent repeatedly. An empty value removes a default. */
function headersOf({ httpHeaders = [] }: HttpGetAction): Headers {
  const headers: Headers = { "user-agent": "kube-probe/1.32", accept: "*/*" };
  for (const [name, given] of Map.groupBy(httpHeaders, (header) => header.name.toLowerCase())) {
    const [first = "", ...others] = given.map(({ value }) => value);
    if (first === "" && name in headers) delete headers[name];
    else headers[name] = name === "host" ? first : [first, ...others];
  }
  return headers;
}

/** Reads the start of the body, so that the server can finish its response. */
async function discardBody(response: IncomingMessage): Promise<void> {
  let bytes = 0;
  try {
    for await (const chunk of response) if ((bytes += (chunk as Buffer).length) >= maxBodyBytes) return;
  } catch {
    // The status has arrived, and only it counts.
  }
}

function get(url: URL, headers: Headers, signal: AbortSignal): Promise<IncomingMessage> {
  // An `import` of these modules would also load undici, which costs several megabytes.
  const { request } = process.getBuiltinModule(url.protocol === "https:" ? "node:https" : "node:http");
  // Like kubelet, probes do not verify certificates, and accept lines that end in a bare LF.
  const options = { headers, signal, agent: false, rejectUnauthorized: false, insecureHTTPParser: true };
  return new Promise((resolve, reject) => void request(url, options, resolve).on("error", reject).end());
}

/** The status of a GET request, after redirects within the same origin. */
export async function httpStatus(
  action: HttpGetAction,
  host: string,
  port: number,
  signal: AbortSignal,
): Promise<number> {
  const { path = "", scheme = "HTTP" } = action;
  let url = new URL(`${scheme}://${formatAddress(host, port)}/${path.replace(/^\//, "")}`);
  for (let count = 0; count < maxRequests; count += 1) {
    const response = await get(url, headersOf(action), signal);
    await discardBody(response);
    const { statusCode = 0, headers } = response;
    const next = redirects.has(statusCode) && headers.location ? URL.parse(headers.location, url.href) : null;
    if (next?.origin !== url.origin) return statusCode;
    url = next;
  }
  throw new Error(`stopped after ${maxRequests} redirects`);
}

/** Asks an ingress controller for a host, as a visitor would. It connects to the given address, because the name may not lead to the cluster yet. */
import type { X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import type { TLSSocket } from "node:tls";
import { messageOf } from "@revoada/fabric/util";

const answerMs = 10_000;
const comparedLength = 4096;
/** RFC 2606 reserves it, so no Ingress has it. */
const unroutedHost = "revoada.invalid";

export interface Visit {
  readonly address: string;
  readonly port: number;
  readonly host: string;
  readonly needsCertificate: boolean;
  /** The start of the app's page, if it answers 404 when it is asked without the controller. */
  readonly ownNotFound: string | undefined;
}

interface Answer {
  readonly status: number;
  /** The start of the page, if the status is 404. */
  readonly page: string | undefined;
  readonly certificate: X509Certificate | undefined;
}

async function ask({ address, port, host }: Visit, hostHeader: string, signal: AbortSignal): Promise<Answer> {
  // Nothing secret is sent, and this machine need not trust the visitors' authority.
  const tls = { servername: host, rejectUnauthorized: false };
  const options = { host: address, port, headers: { host: hostHeader }, agent: false, signal, ...tls };
  const response = await new Promise<IncomingMessage>(
    (resolve, reject) => void get(options, resolve).on("error", reject),
  );
  const certificate = (response.socket as TLSSocket).getPeerX509Certificate();
  return { status: response.statusCode ?? 0, page: await notFoundPage(response), certificate };
}

/** The start of the page if the status is 404. Closes the response. */
export async function notFoundPage(response: IncomingMessage): Promise<string | undefined> {
  try {
    if (response.statusCode !== 404) return undefined;
    let page = "";
    for await (const chunk of response) {
      page += String(chunk);
      if (page.length >= comparedLength) break;
    }
    return page.slice(0, comparedLength);
  } finally {
    response.destroy();
  }
}

function certificateFault(certificate: X509Certificate | undefined, host: string): string | undefined {
  if (certificate?.checkHost(host) === undefined) return "has no certificate for this name";
  return Date.parse(certificate.validTo) < Date.now()
    ? `has a certificate that expired on ${certificate.validTo}`
    : undefined;
}

async function faultOf(visit: Visit, signal: AbortSignal): Promise<string | undefined> {
  const { status, page, certificate } = await ask(visit, visit.host, signal);
  if (status === 502)
    return "answers 502. One cause is an app that listens only on 127.0.0.1. For others, see: revoada compose logs";
  if (status >= 500) return `answers ${status}`;
  // An app's own 404 can be the controller's byte for byte: both may use Go's library.
  if (status === 404 && page !== visit.ownNotFound) {
    const unrouted = await ask(visit, unroutedHost, signal);
    if (unrouted.status === 404 && unrouted.page === page) return "has no route to the app, and answers 404";
  }
  return visit.needsCertificate ? certificateFault(certificate, visit.host) : undefined;
}

/** Undefined if the app answers. Its redirects and refusals are answers. */
export async function whyNoAnswer(visit: Visit, signal: AbortSignal): Promise<string | undefined> {
  const late = AbortSignal.timeout(answerMs);
  const fault = await faultOf(visit, AbortSignal.any([signal, late])).catch((error: unknown) => {
    signal.throwIfAborted();
    const cause = late.aborted ? "timeout" : messageOf(error);
    return `does not answer this machine (${cause}). If only others can reach it, add --skip-host-check`;
  });
  return fault && `the ingress controller at ${visit.address} ${fault}`;
}

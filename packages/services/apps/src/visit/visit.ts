/** Asks a proxy for a URL. If that fails, walks inwards to the first broken link. */
import type { AppFault } from "@revoada/fabric";
import type { Guard } from "./guard.ts";
import type { Answer, Failure, Reply, Request } from "./request.ts";

const answerMs = 10_000;
/** For the requests that explain a failure. */
export const explainMs = 5_000;
/** RFC 2606 reserves it, so no Ingress has it. */
const unroutedHost = "revoada.invalid";

/** A URL of an Ingress, at one address of its controller. */
export interface Target {
  readonly address: string;
  /** Empty for a rule without a host. */
  readonly host: string;
  readonly path: string;
  readonly isTls: boolean;
  /** False if visitors are meant to accept the proxy's own certificate. */
  readonly needsCertificate: boolean;
  /** What messages call the program behind the proxy. */
  readonly program: string;
  readonly guard?: Guard | undefined;
}

/** How a visit reaches the proxy and the program. */
export interface Ways {
  /** Undefined if nobody could send the request. */
  askProxy(request: Request): Promise<Reply | undefined>;
  /** Asks for the same host and path without the proxy. Undefined if that is not possible. */
  askProgram(): Promise<Reply | undefined>;
  readonly nowMs: number;
}

/** What a visit has found. A `failure` of `refused` or `unreachable` may be the address's fault as well as the proxy's. */
export type Outcome =
  | { readonly type: "answers"; readonly answer: Answer }
  | { readonly type: "fails"; readonly fault: AppFault; readonly answer?: Answer; readonly failure?: Failure }
  | { readonly type: "unknown"; readonly why: string; readonly answer?: Answer };

const isAnswer = (reply: Reply | undefined): reply is Answer => reply !== undefined && "status" in reply;

function proxyFault(message: string): AppFault {
  return { link: "proxy", message, cause: "proxy" };
}

function certificateFault({ certificate }: Answer, target: Target, nowMs: number): string | undefined {
  const { host, needsCertificate } = target;
  if (certificate?.fitsHost !== true) return needsCertificate ? `the proxy has no certificate for ${host}` : undefined;
  const day = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);
  if (certificate.untilMs < nowMs) return `the certificate for ${host} expired on ${day(certificate.untilMs)}`;
  return certificate.fromMs > nowMs
    ? `the certificate for ${host} is not valid before ${day(certificate.fromMs)}`
    : undefined;
}

function programFault(own: Reply | undefined, { program }: Target): AppFault | undefined {
  if (own === undefined) return undefined;
  if (isAnswer(own))
    return own.status >= 500 ? { link: "pod", message: `${program} answers ${own.status}` } : undefined;
  const messages: Readonly<Record<Failure, string>> = {
    refused: `${program} does not listen on the port of its Service, or only on 127.0.0.1`,
    unreachable: `${program} accepts no connection`,
    handshake: `${program} closes the connection without an answer`,
    closed: `${program} closes the connection without an answer`,
    timeout: `${program} takes the request and does not answer`,
  };
  return { link: "pod", message: messages[own.failure] };
}

/** For a 5xx, or a request that the proxy took and did not answer. */
async function explain(reply: Reply, request: Request, target: Target, ways: Ways): Promise<AppFault> {
  const { address, program } = target;
  const [own, unrouted] = await Promise.all([
    ways.askProgram(),
    isAnswer(reply) ? reply : ways.askProxy({ ...request, hostHeader: unroutedHost, timeoutMs: explainMs }),
  ]);
  if (unrouted !== undefined && !isAnswer(unrouted)) return proxyFault(`the proxy at ${address} does not answer`);
  const fault = programFault(own, target);
  if (fault !== undefined) return fault;
  const symptom = isAnswer(reply) ? `answers ${reply.status}` : `does not answer within ${answerMs / 1000} s`;
  const isOfGateway = !isAnswer(reply) || [502, 503, 504].includes(reply.status);
  if (!isOfGateway && target.guard !== undefined && isAnswer(own))
    return { link: "service", message: `the guard of ${program} ${symptom}` };
  if (!isOfGateway) return { link: "pod", message: `${program} ${symptom}` };
  return own === undefined
    ? { link: "pod", message: `the proxy ${symptom} for ${program}` }
    : { link: "service", message: `the proxy does not reach ${program}, and ${symptom}` };
}

/** An app's own 404 can be the proxy's byte for byte: both may use Go's library. */
async function judgeNotFound(answer: Answer, request: Request, target: Target, ways: Ways): Promise<Outcome> {
  const unrouted = await ways.askProxy({ ...request, hostHeader: unroutedHost, timeoutMs: explainMs });
  if (isAnswer(unrouted) && unrouted.digest !== answer.digest) return { type: "answers", answer };
  const own = await ways.askProgram();
  if (isAnswer(own) && own.digest === answer.digest) return { type: "answers", answer };
  // A proxy that rewrites the path may turn a page of the program into its 404, so only the proxy's own page is proof.
  if (own === undefined || !isAnswer(unrouted))
    return { type: "unknown", why: `its 404 may be the proxy's, and ${target.program} could not be asked` };
  const remedy =
    target.guard && ". If it is an earlier Traefik, which lacks the guard, run: revoada manifest traefik --update";
  const message = `the proxy has no route to ${target.host}${target.path}, and answers 404${remedy ?? ""}`;
  return { type: "fails", fault: { link: "proxy", message }, answer };
}

/** A guard answers so whether or not the program runs, so the program is asked too. */
async function judgeRefusal(answer: Answer, target: Target, ways: Ways): Promise<Outcome> {
  const own = await ways.askProgram();
  // A program that expects TLS closes the connection too.
  if (own === undefined || (!isAnswer(own) && own.failure === "closed"))
    return {
      type: "unknown",
      why: `its ${answer.status} may be its guard's, and ${target.program} could not be asked`,
    };
  const fault = programFault(own, target);
  return fault === undefined ? { type: "answers", answer } : { type: "fails", fault, answer };
}

function unconnected(failure: Failure, { address, port }: Request): AppFault | undefined {
  if (failure === "refused") return proxyFault(`no proxy listens at ${address}:${port}`);
  if (failure === "handshake") return proxyFault(`the proxy at ${address} refuses the TLS handshake`);
  if (failure !== "unreachable") return undefined;
  return { link: "address", message: `${address} accepts no connection on port ${port}`, cause: `address/${address}` };
}

/** A redirect, 401, 403 or 404 from the app is an answer. A timeout, a 5xx, a bad certificate or the proxy's own 404 is not. */
export async function visit(target: Target, ways: Ways): Promise<Outcome> {
  const { address, host, path, isTls } = target;
  const request = { address, port: isTls ? 443 : 80, isTls, host, path, timeoutMs: answerMs };
  const reply = await ways.askProxy(request);
  if (reply === undefined) return { type: "unknown", why: "no node could send the request" };
  if (!isAnswer(reply)) {
    const fault = unconnected(reply.failure, request) ?? (await explain(reply, request, target, ways));
    return { type: "fails", fault, failure: reply.failure };
  }
  // The proxy answers so for every host that has no route on port 80.
  if (!isTls && reply.redirectsToTls === true) return visit({ ...target, isTls: true }, ways);
  const message = isTls ? certificateFault(reply, target, ways.nowMs) : undefined;
  if (message !== undefined) return { type: "fails", fault: { link: "certificate", message }, answer: reply };
  if (reply.status >= 500) return { type: "fails", fault: await explain(reply, request, target, ways), answer: reply };
  if (target.guard === "login" && reply.status < 300)
    return {
      type: "fails",
      fault: { link: "proxy", message: `the proxy does not ask for the password of ${host}` },
      answer: reply,
    };
  if (target.guard !== undefined && [302, 303, 307, 401, 403].includes(reply.status))
    return judgeRefusal(reply, target, ways);
  // Some APIs answer / so. Other apps do to every visitor, because they do not know the host's name or the proxy.
  if (reply.status === 400 || reply.status === 421)
    return {
      type: "unknown",
      why: `it answers ${reply.status}, which may be a refusal of its name or proxy`,
      answer: reply,
    };
  return reply.status === 404 ? judgeNotFound(reply, request, target, ways) : { type: "answers", answer: reply };
}

/** What an app's state is at one moment, by its objects and the last requests. */
import type { AppFault, OverviewAddress } from "@revoada/fabric";
import { noEntranceCondition, type PodPaths } from "@revoada/workload/internal/objects";
import { type Entrance, lossOfAll } from "../ask/entrances.ts";
import type { UrlResult } from "../ask/url-log.ts";
import type { Part, Trouble } from "../survey/part.ts";
import { worstOf } from "../survey/pod-trouble.ts";
import type { Published } from "../survey/services.ts";
import type { Surveyed } from "../survey/survey.ts";
import type { Url } from "../survey/urls.ts";

export interface Verdict {
  readonly state: "up" | "running" | "failing" | "down" | "stopped" | "unknown";
  readonly trouble?: Trouble | undefined;
  /** True if the fault rests on one failed request. */
  readonly isTentative?: boolean | undefined;
  /** The last time at which a URL that fails now had answered. */
  readonly answeredMs?: number | undefined;
  readonly unchecked: readonly string[];
}

export interface Evidence {
  /** Undefined until the URL was asked. */
  resultOf(url: Url): UrlResult | undefined;
  isFull(claim: string, node: string): boolean;
  /** True if the app was up when it last worked. */
  readonly hasAnswered: boolean;
  /** The ids of the programs that the app has answered without. */
  readonly dispensable: ReadonlySet<string>;
  /** The floating addresses that are in use. */
  readonly addresses: ReadonlyMap<string, OverviewAddress>;
  /** The public addresses at which visitors come in instead. */
  readonly entrances: ReadonlyMap<string, Entrance>;
  /** Those of them that an Ingress has had, so that DNS records may lead there. */
  readonly ingressEntrances: { has(address: string): boolean };
  readonly paths: Pick<PodPaths, "blameOf" | "delivers" | "dropsLocally" | "isPodAddress">;
}

type Finding = Pick<Verdict, "isTentative" | "answeredMs"> & { readonly trouble: Trouble };

/** An outer link may still follow a change, so only a program's own failure is an `error`. */
const waiting = (fault: AppFault): Trouble => ({ ...fault, type: "wait" });
const isStopped = ({ state }: Part): boolean => state === "stopped";
const areStopped = (parts: readonly Part[]): boolean => parts.length > 0 && parts.every(isStopped);

/** A program that waits for another says less than that other. */
function unreadyOf(parts: readonly Part[]): Trouble | undefined {
  return worstOf(parts.map(({ state, trouble }) => (state === "unready" ? trouble : undefined)));
}

function stoppedOf(parts: readonly Part[]): Trouble | undefined {
  const stopped = parts.find((part) => isStopped(part) && !part.isJob);
  return stopped && waiting({ link: "pod", message: `${stopped.label} is stopped` });
}

function fullVolumeOf({ parts }: Surveyed, evidence: Evidence): Trouble | undefined {
  const [claim] = parts.flatMap(({ claims, nodes }) =>
    claims.filter((one) => nodes.some((node) => evidence.isFull(one, node))),
  );
  return claim === undefined
    ? undefined
    : { type: "error", link: "volume", message: `the volume ${claim.split("/")[1]} is full` };
}

/** Why the program behind a URL fails: another of the app's programs, or a step that had to succeed before it. */
function innermostOf(app: Surveyed, evidence: Evidence): Trouble | undefined {
  const behind = new Set(app.urls.flatMap(({ backend }) => backend.parts.map(({ id }) => id)));
  const rank = ({ id }: Part): number => Number(behind.has(id));
  const parts = app.parts
    .filter(({ id }) => behind.has(id) || !evidence.dispensable.has(id))
    .toSorted((one, other) => rank(one) - rank(other));
  const failedStep = parts.find(({ program, state }) => program.kind === "Job" && state === "impaired")?.trouble;
  const unready = unreadyOf(parts);
  const full = unready?.link === "pod" && unready.cause === undefined ? fullVolumeOf(app, evidence) : undefined;
  if (unready !== undefined && full !== undefined)
    return { ...full, message: `${unready.message}, and ${full.message}` };
  return unready?.type === "slow" ? (failedStep ?? unready) : unready;
}

function addressFault(address: string, { addresses }: Evidence): AppFault | undefined {
  const found = addresses.get(address);
  if (found?.remedy !== undefined)
    return { link: "address", message: `no visitor reaches ${address}: ${found.remedy}`, cause: `address/${address}` };
  if (found === undefined || (found.holder !== undefined && found.isUnreachable !== true)) return undefined;
  const message =
    found.holder === undefined
      ? `no machine holds ${address}. To see why, run: revoada address list`
      : `${address} does not answer on ${found.holder}`;
  return { link: "address", message, cause: `address/${address}` };
}

function pathFault({ backend }: Published | Url, from: string | undefined, { paths }: Evidence): AppFault | undefined {
  const pods = backend.parts.flatMap(({ readyPods }) => readyPods);
  const isCut = ({ node, address }: (typeof pods)[number]): boolean =>
    paths.isPodAddress(node, address) &&
    (paths.dropsLocally(node) ||
      (from === undefined ? paths.blameOf(node) !== undefined : !paths.delivers(from, node)));
  if (pods.length === 0 || !pods.every(isCut)) return undefined;
  const message = `the network does not reach ${backend.parts[0]?.label} on ${pods[0]?.node}. To see why, run: revoada network check`;
  return { link: "service", message, cause: "network" };
}

/** For a request that has decided nothing. */
function doubtFinding(
  { target }: Url,
  { outcome, address, answeredMs }: UrlResult,
  evidence: Evidence,
): Finding | undefined {
  const status = evidence.hasAnswered ? outcome.answer?.status : undefined;
  const fault =
    status === undefined
      ? addressFault(address, evidence)
      : ({ link: "pod", message: `${target.program} answers ${status}` } as const);
  return fault && { trouble: waiting(fault), answeredMs };
}

function urlFinding(url: Url, app: Surveyed, evidence: Evidence): Finding | undefined {
  const { backend } = url;
  // An Ingress of another controller may have an address of its own.
  const closed = url.addresses.every((one) => evidence.entrances.has(one)) ? lossOfAll(evidence.entrances) : undefined;
  if (closed !== undefined) return { trouble: waiting(closed) };
  if (url.fault !== undefined) return { trouble: waiting(url.fault) };
  if (url.addresses.length === 0 && evidence.hasAnswered)
    return {
      trouble: waiting({ link: "proxy", message: "the ingress controller has no address any more", cause: "proxy" }),
    };
  const result = evidence.resultOf(url);
  // A node that asks an address outside its subnets translates it itself, so that answer proves nothing.
  const lost = url.addresses.find((one) => evidence.addresses.get(one)?.remedy !== undefined);
  const unserved = lost === undefined ? undefined : addressFault(lost, evidence);
  if (unserved !== undefined) return { trouble: waiting(unserved), answeredMs: result?.answeredMs };
  const outcome = result?.outcome;
  const hasNoPod =
    backend.parts.length > 0 && backend.parts.every(({ state }) => state === "unready" || state === "stopped");
  const behind =
    backend.fault === undefined ? (hasNoPod ? innermostOf(app, evidence) : undefined) : waiting(backend.fault);
  if (result === undefined || outcome?.type !== "fails") {
    // A proxy can answer for a dead app: with a login, a redirect or a page of its own.
    const isProof = outcome?.type === "answers" && outcome.answer.status < 300 && result?.isCurrent === true;
    if (behind !== undefined && !isProof) return { trouble: behind };
    return result?.outcome.type === "unknown" ? doubtFinding(url, result, evidence) : undefined;
  }
  const { fault, failure } = outcome;
  const asked = { isTentative: !result.isRepeated, answeredMs: result.answeredMs };
  const address = failure === undefined ? undefined : addressFault(result.address, evidence);
  if (address !== undefined) return { ...asked, trouble: waiting(address) };
  // A proxy drops the route of a Service that is missing, so that 404 is only the symptom.
  if (fault.link === "certificate" || fault.cause !== undefined) return { ...asked, trouble: waiting(fault) };
  if (behind !== undefined) return { trouble: behind };
  if (fault.link === "proxy") return { ...asked, trouble: waiting(fault) };
  const path = pathFault(url, evidence.addresses.get(result.address)?.holder, evidence);
  return {
    ...asked,
    trouble:
      innermostOf(app, evidence) ??
      stoppedOf(app.parts) ??
      (path === undefined && fault.link === "pod" ? fullVolumeOf(app, evidence) : undefined) ??
      waiting(path ?? fault),
  };
}

function onlyEntranceOf({ addresses }: Published, { entrances }: Evidence): string | undefined {
  const nodes = addresses.flatMap((address) => entrances.get(address)?.nodes ?? []);
  return nodes.length === 1 ? nodes[0] : undefined;
}

/** No connection is opened to a port that is not known to speak HTTP: servers ban clients for that. */
function publishedFault(published: Published, evidence: Evidence): AppFault | undefined {
  const { service, backend, addresses, refusal } = published;
  if (areStopped(backend.parts)) return undefined;
  const isShutOut = refusal === noEntranceCondition;
  const command = isShutOut ? `kubectl -n ${service.ref.namespace} describe service` : "revoada address list";
  if (refusal !== undefined)
    return (
      (isShutOut ? lossOfAll(evidence.entrances) : undefined) ?? {
        link: "address",
        message: `the Service ${service.ref.name} has no address (${refusal}). To see why, run: ${command}`,
      }
    );
  const [address = ""] = addresses;
  // An address without a ready pod may have no holder, and the pod says more.
  if (backend.fault === undefined && backend.endpoints.length === 0) return undefined;
  return (
    addressFault(address, evidence) ??
    backend.fault ??
    pathFault(published, evidence.addresses.get(address)?.holder ?? onlyEntranceOf(published, evidence), evidence)
  );
}

function uncheckedOf(app: Surveyed, evidence: Evidence): readonly string[] {
  const notes = app.urls.flatMap((url) => {
    const result = evidence.resultOf(url);
    const why = url.skip ?? (result?.outcome.type === "unknown" ? result.outcome.why : undefined);
    if (why !== undefined) return `${url.url}: ${why}`;
    if (result?.outcome.type !== "answers") return [];
    const { certificate } = result.outcome.answer;
    const hasOwn = certificate === undefined || certificate.fitsHost || url.target.host === "";
    return [
      ...(hasOwn ? [] : [`${url.url}: browsers warn, because it has no certificate of its own`]),
      ...result.notes,
    ];
  });
  if (app.published.length > 0) notes.push("its published ports: only the path to them and its readiness are known");
  else if (app.urls.length === 0 && app.parts.some(({ isJob }) => !isJob))
    notes.push("it has no Ingress, so only its readiness is known");
  return [...new Set(notes)];
}

/** A DNS record stays when its machine dies. Whether the owner has removed it is not known, because no name is resolved. */
function deadRecordFault(urls: readonly Url[], { entrances, ingressEntrances }: Evidence): AppFault | undefined {
  if (!urls.some(({ addresses }) => addresses.some((address) => entrances.has(address)))) return undefined;
  const [loss] = [...entrances].flatMap(([address, one]) => (ingressEntrances.has(address) && one.loss) || []);
  return (
    loss && { ...loss, message: `some visitors may fail: ${loss.message}. If it stays away, remove its DNS records` }
  );
}

/** Faults that visitors do not notice, or only some of them. */
function lesserTrouble(app: Surveyed, urls: readonly Url[], evidence: Evidence): Trouble | undefined {
  const erratic = urls.map((url) => evidence.resultOf(url)?.erratic).find(Boolean);
  const partial = deadRecordFault(urls, evidence) ?? urls.map((url) => evidence.resultOf(url)?.partial).find(Boolean);
  const contested = urls.find(({ isContested }) => isContested);
  return (
    (partial && waiting(partial)) ??
    unreadyOf(app.parts) ??
    fullVolumeOf(app, evidence) ??
    worstOf(app.parts.map(({ trouble }) => trouble)) ??
    (erratic && waiting({ ...erratic, message: `some requests fail: ${erratic.message}` })) ??
    (contested && waiting({ link: "proxy", message: `another Ingress also takes the requests for ${contested.url}` }))
  );
}

export function judge(app: Surveyed, evidence: Evidence): Verdict {
  const urls = app.urls.filter(({ backend, isOff }) => !areStopped(backend.parts) && !isOff);
  const services = app.parts.filter(({ isJob }) => !isJob);
  const lesser = lesserTrouble(app, urls, evidence);
  const isUnserved = app.urls.length > 0 && app.urls.every(({ backend }) => areStopped(backend.parts));
  if (areStopped(app.parts) || ((isUnserved || areStopped(services)) && lesser === undefined))
    return { state: "stopped", unchecked: [] };
  const unchecked = uncheckedOf(app, evidence);
  const findings = urls.flatMap((url) => urlFinding(url, app, evidence) ?? []);
  const finding = findings.find(({ isTentative }) => isTentative !== true) ?? findings[0];
  if (finding !== undefined) return { state: "down", ...finding, unchecked };
  const outcomes = urls.filter(({ skip }) => skip === undefined).map((url) => evidence.resultOf(url)?.outcome);
  if (outcomes.includes(undefined)) return { state: "unknown", unchecked };
  const answers = outcomes.some((outcome) => outcome?.type === "answers");
  const ofPorts = app.published.map((one) => publishedFault(one, evidence)).find(Boolean);
  // Without an answer, nothing shows that the app works without one of its programs.
  const trouble = (answers || isUnserved ? undefined : innermostOf(app, evidence)) ?? (ofPorts && waiting(ofPorts));
  if (trouble !== undefined && answers) return { state: "failing", trouble, unchecked };
  if (trouble !== undefined)
    return {
      state: "down",
      trouble: app.isProxy ? { ...trouble, cause: trouble.cause ?? "proxy" } : trouble,
      unchecked,
    };
  if (lesser !== undefined) return { state: "failing", trouble: lesser, unchecked };
  return { state: answers ? "up" : "running", unchecked };
}

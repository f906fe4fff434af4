/** One attempt to get a certificate, and what is stored of it. */
import { isDeepStrictEqual } from "node:util";
import { type Fence, isFabricError } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { isDefect, messageOf, retry } from "@revoada/utils";
import type { Authority, Order } from "./authority.ts";
import { type History, secretId } from "./core/facts.ts";
import { type Failure, withCertificate, withFailure, withOrder } from "./core/history.ts";
import { covers } from "./core/hosts.ts";
import type { Assessment } from "./core/plan.ts";
import { reviewRequests } from "./core/requests.ts";
import type { HttpsHost } from "./host.ts";
import { contentOf, type KeyPair, keyPairIn, parseCertificate, secretRef, withKeyPair } from "./objects/secret.ts";
import { newObject } from "./objects/values.ts";
import type { Settings } from "./settings.ts";
import { Store } from "./store.ts";
import type { Surveyor } from "./survey.ts";

/** What the master with the lease works with. The host's signal aborts when the lease ends. */
export interface IssuerContext {
  readonly host: HttpsHost;
  readonly fence: Fence;
  readonly settings: Settings;
  readonly surveyor: Surveyor;
  readonly authority: Authority;
}

/** Only an authority that has advised on a certificate knows it, and lego would order all of its names again. */
async function replacedChain({ host, settings }: IssuerContext, due: Assessment): Promise<string | undefined> {
  const { objects, signal } = host;
  const secret = due.advice && (await objects.get(secretRef(due), { consistency: "stale", signal }))?.value;
  if (secret === undefined) return undefined;
  const content = contentOf(secret);
  if (content.owner !== "service" || content.server !== settings.server) return undefined;
  const hasSameNames = isDeepStrictEqual(content.certificate?.names.toSorted(), due.history.names);
  return hasSameNames ? keyPairIn(secret).chain : undefined;
}

async function order(context: IssuerContext, due: Assessment, ingress: Order["ingress"]): Promise<KeyPair | Failure> {
  const { host, fence, authority } = context;
  const { history } = due;
  let isOrdered = false;
  const record = async (): Promise<void> => {
    await new Store(host, fence).putHistory(withOrder(history, host.clock.wallMs()));
    isOrdered = true;
  };
  try {
    const replaces = await replacedChain(context, due);
    return await authority.order({ ...context, names: history.names, replaces, ingress, record });
  } catch (error) {
    if (isDefect(error)) host.logger.error("cannot order a certificate", { error });
    if (isFabricError(error, "ACCESS_SECRET_UNREADABLE"))
      return {
        isOrdered,
        message: "the account cannot be decrypted; import its encryption.key, or repeat revoada https enable",
      };
    return { isOrdered, message: isFabricError(error) ? error.message : `${messageOf(error)}, on ${host.node.name}` };
  }
}

/** The Ingress, the owner of a host and the Secret may all have changed while lego ran. */
async function deliver(
  { host, fence, settings, surveyor }: IssuerContext,
  due: Assessment,
  pair: KeyPair,
): Promise<void> {
  const { requests } = reviewRequests(await surveyor.survey("linearizable"));
  const request = requests.find((one) => secretId(one) === secretId(due));
  if (request === undefined || request.refusal !== undefined) return;
  if (!due.hosts.every((name) => request.hosts.includes(name))) return;
  const ref = secretRef(due);
  await updateObject(
    host.objects,
    ref,
    (current) => {
      if (current !== undefined && contentOf(current.value).owner !== "service") return "keep";
      const secret = current?.value ?? newObject(ref, host.clock.wallMs(), { type: "kubernetes.io/tls" });
      return withKeyPair(secret, pair, settings.server);
    },
    { fence, signal: host.signal },
  );
}

/** Resolves with whether the authority has issued the certificate. Never rejects. */
export async function attempt(context: IssuerContext, due: Assessment, ingress: Order["ingress"]): Promise<boolean> {
  const { host, fence } = context;
  const { clock, logger, metrics, signal } = host;
  const { history, hosts } = due;
  const save = (next: History): Promise<void> =>
    retry("cannot store the result of an order", host, () => new Store(host, fence).putHistory(next));
  const fail = async (failure: Failure): Promise<false> => {
    logger.warn("no certificate was issued", { secret: secretId(due), reason: failure.message });
    metrics.count("revoada_https_attempts_total", 1, { outcome: failure.isOrdered ? "failed" : "not-ordered" });
    await save(withFailure(history, failure, clock.wallMs()));
    return false;
  };
  const result = await order(context, due, ingress);
  if (signal.aborted) return false;
  if ("message" in result) return fail(result);
  const certificate = parseCertificate(result);
  if (certificate === undefined || !hosts.every((name) => covers(certificate.names, name)))
    return fail({ message: "the authority's certificate does not match the hosts or the key", isOrdered: true });
  logger.info("a certificate was issued", { secret: secretId(due), hosts });
  metrics.count("revoada_https_attempts_total", 1, { outcome: "issued" });
  await retry("cannot store a certificate", host, () => deliver(context, due, result));
  await save(withCertificate(history, certificate, clock.wallMs()));
  return true;
}

/** All that reaches beyond the cluster. */
import { type Fence, isFabricError, type ObjectValue } from "@revoada/fabric";
import { responderAddress, serveChallenges } from "./challenge/responder.ts";
import { addRoute } from "./challenge/route.ts";
import { SelfCheck } from "./challenge/self-check.ts";
import { type Failure, hourMs } from "./core/history.ts";
import type { HttpsHost } from "./host.ts";
import type { Account } from "./lego/account-files.ts";
import { failureOf, lacksAccount } from "./lego/output.ts";
import { findLego } from "./lego/program.ts";
import { LegoSession, missingLego } from "./lego/session.ts";
import type { KeyPair } from "./objects/secret.ts";
import { fetchRenewalInfo, type RenewalInfo } from "./renewal-info.ts";
import type { Settings, Variables } from "./settings.ts";
import { Store } from "./store.ts";

export interface Order {
  readonly host: HttpsHost;
  readonly fence: Fence;
  readonly settings: Settings;
  readonly names: readonly string[];
  /** The certificate for the same names that the new one replaces, in PEM. */
  readonly replaces: string | undefined;
  readonly ingress: ObjectValue | undefined;
  /** Must resolve before anything is sent that the authority counts. */
  readonly record: () => Promise<void>;
}

export interface Authority {
  /** Finds out what this machine's lego can do, unless that is known. Resolves with whether it has learned something. */
  examine(host: HttpsHost, settings: Settings): Promise<boolean>;
  /** Why this machine cannot order. */
  obstacle(host: HttpsHost): Promise<string | undefined>;
  /** True if this machine's lego has been found to have ARI. */
  followsAdvice(): boolean;
  /** Undefined if the authority gives none. */
  renewalInfo(host: HttpsHost, settings: Settings, certificateId: string): Promise<RenewalInfo | undefined>;
  /** Leaves the route of a challenge for the caller to remove. */
  order(order: Order): Promise<KeyPair | Failure>;
}

async function orderWithLego(lego: LegoSession, order: Order, variables: Variables): Promise<KeyPair | Failure> {
  const { host, fence, settings, names, replaces } = order;
  const store = new Store(host, fence);
  const register = async (): Promise<Account> => {
    const account = await lego.register(undefined);
    await store.putAccount(settings, account);
    return account;
  };
  const known = await store.account(settings);
  await order.record();
  const account = known ?? (await register());
  const renewed = replaces === undefined ? undefined : await lego.renew(account, names, replaces);
  let result = renewed ?? (await lego.order(account, names));
  if ("output" in result && lacksAccount(result)) result = await lego.order(await register(), names);
  return "output" in result ? failureOf(result, variables, host.clock.wallMs()) : result;
}

async function solveAndOrder(order: Order): Promise<KeyPair | Failure> {
  const { host, fence, settings, names, ingress } = order;
  const variables = await new Store(host).variables();
  await using lego = await LegoSession.open(host, settings, variables);
  if (settings.dns !== undefined) return await orderWithLego(lego, order, variables);
  const route = { names, ingress, address: await responderAddress(host), port: settings.challengePort };
  const probe = { token: host.random.bytes(16).toHex(), answer: host.random.bytes(16).toHex() };
  await using _responder = await serveChallenges(host, route, lego.directory, probe);
  await addRoute(host, fence, route);
  await new SelfCheck(host, settings.resolvers, route, probe).run();
  return await orderWithLego(lego, order, variables);
}

/** For one version of the settings. */
export function legoAuthority(): Authority {
  let unfit: { readonly stamp: string | undefined; readonly message: string } | undefined;
  let examined: { readonly stamp: string; readonly untilMs: number } | undefined;
  let hasAri = false;
  return {
    async examine(host, settings) {
      const stamp = (await findLego())?.stamp;
      const nowMs = host.clock.monotonicMs();
      if (stamp === undefined || (stamp === examined?.stamp && nowMs < examined.untilMs)) return false;
      const store = new Store(host);
      try {
        const account = await store.account(settings);
        await using lego = await LegoSession.open(host, settings, await store.variables());
        hasAri = lego.hasAri;
        // Debian's lego lists providers that it lacks, so only a run can tell. It needs the authority.
        if (settings.dns !== undefined && account !== undefined) await lego.register(account);
        examined = { stamp, untilMs: Infinity };
      } catch (error) {
        if (!isFabricError(error) || error.retryable) throw error;
        if (error.code === "HTTPS_NO_LEGO") unfit = { stamp, message: error.message };
        // An order reports any other fault.
        examined = { stamp, untilMs: stamp === unfit?.stamp ? Infinity : nowMs + hourMs };
      }
      return true;
    },
    async obstacle(host) {
      const program = await findLego();
      if (program === undefined) return missingLego(host);
      return program.stamp === unfit?.stamp ? unfit.message : undefined;
    },
    followsAdvice: () => hasAri,
    async renewalInfo(host, settings, certificateId) {
      return fetchRenewalInfo(host, settings, await new Store(host).variables(), certificateId);
    },
    async order(order) {
      const stamp = (await findLego())?.stamp;
      try {
        return await solveAndOrder(order);
      } catch (error) {
        if (!isFabricError(error, "HTTPS_NO_LEGO")) throw error;
        unfit = { stamp, message: error.message };
        return { message: error.message, isOrdered: false };
      }
    },
  };
}

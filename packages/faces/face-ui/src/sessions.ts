import type { FaceUser, ServedFaceContext } from "@revoada/fabric";
import { ignore, machineClock, sleep, waitAtMost } from "@revoada/utils";
import { apiAudience, authenticatedGroup, Authorizer } from "@revoada/workload/internal/controller";
import { openRbac, type Rbac } from "@revoada/workload/rbac";
import { type Grant, GrantFiles } from "./grant-files.ts";
import { Refusal } from "./http/refusal.ts";
import type { Revocations } from "./revocations.ts";

const pageAudience = "revoada-ui";
const sessionTtlMs = 12 * 3_600_000;
/** A session that the cluster has not recorded cannot be revoked, so it is short. */
const unrecordedTtlMs = 3_600_000;
const recordWaitMs = 1000;
const recordRetryMs = 1000;
const reviewWaitMs = 5000;

export interface Session {
  readonly secret: string;
  readonly user: FaceUser;
}

/** Who is logged in, and with which rights. A browser gets a random secret; the token behind it stays on the node. */
export class Sessions {
  readonly #context: ServedFaceContext;
  readonly #links: GrantFiles;
  readonly #sessions: GrantFiles;
  readonly #revocations: Revocations;
  readonly #rbac: Promise<Rbac>;
  readonly #recording = new Set<string>();
  /** Until a replica has answered there are no roles, and only `system:masters` has rights. */
  #authorizer = new Authorizer({ role: () => undefined, clusterBindings: () => [], bindings: () => [] });

  constructor(context: ServedFaceContext, revocations: Revocations) {
    this.#revocations = revocations;
    this.#context = context;
    this.#links = new GrantFiles(context.node.directory, "link");
    this.#sessions = new GrantFiles(context.node.directory, "session");
    this.#rbac = openRbac(context);
    this.#rbac.then(({ authorizer }) => (this.#authorizer = authorizer)).catch(ignore("each request awaits it"));
    // From its first use on, the node follows the keys and can check tokens without a quorum.
    context.access
      .tokenKeys()
      .then(() => revocations.publish())
      .catch(ignore("the first login asks again"));
  }

  get authorizer(): Authorizer {
    return this.#authorizer;
  }

  async openWithLink(code: string): Promise<Session> {
    const nowMs = this.#context.clock.wallMs();
    // The command that wrote the link knows only the machine's clock.
    const link = this.#links.get(code, machineClock(this.#context.clock).wallMs());
    if (link === undefined) throw new Refusal(401, "This link has expired or was already used.");
    this.#links.delete(code);
    if (!(await this.#revocations.isKnownToHaveEnded(link))) {
      const secret = this.#sessions.add({ ...link, expiresMs: nowMs + unrecordedTtlMs }, nowMs);
      await waitAtMost(recordWaitMs, this.#record(secret, link), this.#context);
      if (this.#sessions.get(secret, nowMs) !== undefined) return { secret, user: link.user };
    }
    // The node may have missed the revocation until now, and the next link must not end by it too.
    await this.#revocations.publish();
    throw new Refusal(401, "Credentials were revoked after this link was made. Run revoada ui again.");
  }

  async openWithToken(token: string): Promise<Session> {
    const user = await this.#review(token);
    if (user === undefined) throw new Refusal(401, "The cluster does not accept this token.");
    const nowMs = this.#context.clock.wallMs();
    return { secret: this.#sessions.add({ user, token, expiresMs: nowMs + sessionTtlMs }, nowMs), user };
  }

  /** Rejects with a 401 once the session or its token has ended. */
  async userOf(secret: string): Promise<FaceUser> {
    const grant = this.#sessions.get(secret, this.#context.clock.wallMs());
    if (grant === undefined) throw new Refusal(401, "The session has ended.");
    if (grant.token === undefined) {
      void this.#record(secret, grant);
      return { name: grant.user.name, groups: [...grant.user.groups, authenticatedGroup] };
    }
    const user = await this.#review(grant.token);
    if (user === undefined) throw new Refusal(401, "The credential has expired or was revoked.");
    return user;
  }

  /** Returns whose session it was. */
  close(secret: string): FaceUser | undefined {
    const grant = this.#sessions.get(secret, this.#context.clock.wallMs());
    this.#sessions.delete(secret);
    return grant?.user;
  }

  async #review(token: string): Promise<FaceUser | undefined> {
    const review = this.#rbac.then(async ({ authenticator }) => ({
      user: (await authenticator.review(token, [pageAudience, apiAudience]))?.user,
    }));
    const verdict = await waitAtMost(reviewWaitMs, review, this.#context).catch(ignore("the login is refused below"));
    if (verdict !== undefined) return verdict.user;
    const { name } = this.#context.node;
    throw new Refusal(503, `${name} cannot check this credential without a quorum. A new link from revoada ui works.`);
  }

  /** Binds the session of a link to a token as soon as there is a quorum, so that it is listed and revoked like any credential. */
  async #record(secret: string, grant: Grant): Promise<void> {
    const { user } = grant;
    const { access, clock, logger, signal } = this.#context;
    if (this.#recording.has(secret)) return;
    this.#recording.add(secret);
    const isOpen = (): boolean => !signal.aborted && this.#sessions.get(secret, clock.wallMs()) !== undefined;
    let issued: { readonly token: string; readonly expiresMs: number } | undefined;
    while (isOpen()) {
      try {
        const claims = { sub: user.name, groups: user.groups, aud: [pageAudience] };
        issued ??= await access.issueToken(claims, { ttlMs: sessionTtlMs });
        // After the token exists, so that no revocation falls between the two.
        if (await this.#revocations.hasEnded(grant, "linearizable")) this.#sessions.delete(secret);
        if (isOpen()) this.#sessions.put(secret, { user, ...issued });
        break;
      } catch (error) {
        logger.debug("failed to record a session", { error });
        await sleep(recordRetryMs, this.#context);
      }
    }
    this.#recording.delete(secret);
  }
}

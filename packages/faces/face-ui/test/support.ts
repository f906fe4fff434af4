import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type {
  AuditEvent,
  ClusterAccess,
  FaceUser,
  ObjectValue,
  ResourceRef,
  ServedFaceContext,
  StartedFace,
} from "@revoada/fabric";
import { memoryFaceContext } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { loginLink, servedFace } from "@revoada/face-ui";
import { defaultFormats } from "@revoada/format";
import { onTestFinished } from "vitest";
import type { ClusterTables, Message } from "../src/protocol.ts";

export const anna: FaceUser = { name: "anna", groups: [] };
const rbac = "rbac.authorization.k8s.io";

/** The face over a catalog in memory. Its pauses of up to a second are a tenth as long. */
export class TestPage {
  readonly root = mkdtempSync(join(tmpdir(), "revoada-ui-"));
  readonly context: ServedFaceContext;
  readonly audited: AuditEvent[] = [];
  readonly tokens = new Map<string, Readonly<Record<string, unknown>>>();
  /** The users whose credentials were revoked, in order. */
  readonly revoked: string[] = [];
  /** How many of them this node has not heard of. */
  unheard = 0;
  hasQuorum = true;
  aheadMs = 0;
  url = "";
  #face: StartedFace | undefined;

  constructor(parts: Partial<ServedFaceContext> = {}) {
    const directory = join(this.root, "faces/ui");
    const real = systemClock();
    mkdirSync(directory, { recursive: true });
    const schedule: typeof real.schedule = (ms, callback) => real.schedule(ms <= 1000 ? ms / 10 : ms, callback);
    const clock = { ...real, schedule, wallMs: () => real.wallMs() + this.aheadMs };
    const base = memoryFaceContext({ directory, clock, random: systemRandom(), formats: defaultFormats() });
    const access: ClusterAccess = {
      ...base.access,
      verifyToken: async (token) => this.tokens.get(token),
      lastRevocation: async ({ user, consistency }) =>
        this.revoked
          .slice(0, this.revoked.length - (consistency === "stale" ? this.unheard : 0))
          .findLastIndex((name) => name === (user ?? name)) + 1,
      issueToken: async (claims, { ttlMs }) => {
        if (!this.hasQuorum) throw new Error("no quorum");
        const token = crypto.randomUUID();
        this.tokens.set(token, claims);
        return { token, expiresMs: clock.wallMs() + ttlMs };
      },
    };
    this.context = { ...base, access, audit: { record: (event) => void this.audited.push(event) }, ...parts };
    onTestFinished(async () => {
      await this.#face?.[Symbol.asyncDispose]();
      rmSync(this.root, { recursive: true });
    });
  }

  /** Starts the face, or restarts it. */
  async start(): Promise<this> {
    await this.#face?.[Symbol.asyncDispose]();
    this.#face = await servedFace({ listen: "127.0.0.1:0" }).start(this.context);
    this.url = (this.#face.endpoints[0] as { url: string }).url;
    return this;
  }

  async code(user?: FaceUser): Promise<string> {
    return (await loginLink(this.root, user && { user })).url.split("#login=")[1]!;
  }

  ask(path: string, credential: string, method = "GET", scheme = "Bearer"): Promise<Response> {
    return fetch(`${this.url}/api/${path}`, { method, headers: { authorization: `${scheme} ${credential}` } });
  }

  async logIn(user?: FaceUser): Promise<string> {
    return (await this.ask("session", await this.code(user), "POST", "Link")).text();
  }

  /** Returns a function that waits for the next message with a field. */
  async stream(path: string, session: string) {
    const input = Readable.fromWeb((await this.ask(path, session)).body!).on("error", () => undefined);
    const reader = createInterface({ input }).on("error", () => undefined);
    const lines = reader[Symbol.asyncIterator]();
    return async <Field extends keyof Message>(field: Field): Promise<NonNullable<Message[Field]>> => {
      for (;;) {
        const found = (JSON.parse((await lines.next()).value as string) as Message)[field];
        if (found !== undefined) return found;
      }
    };
  }

  async tables(user?: FaceUser): Promise<ClusterTables> {
    const tables = await (await this.stream("cluster", await this.logIn(user)))("tables");
    return Object.fromEntries(Object.entries(tables).map(([name, { put }]) => [name, put])) as unknown as ClusterTables;
  }

  async put(ref: ResourceRef, value: ObjectValue): Promise<void> {
    await this.context.objects.write({ writes: [{ type: "put", ref, value }] });
  }

  /** Sets what anna may read in a namespace, or in the cluster. */
  async allow(resources: readonly string[], namespace?: string): Promise<void> {
    const [kind, place] = namespace === undefined ? ["ClusterRole", {}] : ["Role", { namespace }];
    const ref = { group: rbac, kind, name: "reader", ...place };
    await this.put(ref, { rules: [{ verbs: ["get", "list"], apiGroups: ["*"], resources }] });
    await this.put(
      { ...ref, kind: `${kind}Binding` },
      { roleRef: { kind, name: "reader" }, subjects: [{ kind: "User", name: "anna" }] },
    );
  }
}

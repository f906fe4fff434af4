import type { CatalogObject, DnsRules, ObjectCatalog, Revision } from "@revoada/fabric";
import { customDnsRef } from "@revoada/fabric/internal";
import type { CustomDnsNote } from "@revoada/format/internal";
import { keepWatching, type TaskContext } from "@revoada/utils";
import { changedRef } from "@revoada/workload/controller";
import { isDecodable } from "@revoada/workload/internal/controller";

const selector = { group: "", kind: customDnsRef.kind, namespace: customDnsRef.namespace };
/** CoreDNS' main configuration, which tools copy over from other clusters. */
const corefileName = "coredns";
const maxLoggedWarnings = 20;

const noteText = ({ key, text }: CustomDnsNote): string => `${key}: ${text}`;

/** Follows the ConfigMap `coredns-custom` until the signal aborts. */
export class CustomDnsWatch {
  /** Undefined without the ConfigMap. */
  rules: DnsRules | undefined;
  /** Why some rules are not in force. The APIs refuse such a ConfigMap, but an older release may have stored it. */
  problem: string | undefined;
  /** Resolves after the first attempt to read it. */
  readonly attempted: Promise<void>;
  readonly #context: TaskContext & { readonly objects: ObjectCatalog };
  readonly #onChange: () => void;
  #revision: Revision | undefined;
  #hasSeenCorefile = false;

  constructor(context: TaskContext & { readonly objects: ObjectCatalog }, onChange: () => void) {
    const attempted = Promise.withResolvers<void>();
    this.attempted = attempted.promise;
    this.#context = context;
    this.#onChange = onChange;
    void keepWatching("failed to watch the ConfigMap coredns-custom", context, async () =>
      this.#watch(await this.#list().finally(attempted.resolve)),
    ).finally(attempted.resolve);
  }

  /** A restricted node lists and watches only the names of ConfigMaps, and gets this one by its name. */
  async #list(): Promise<Revision> {
    const { objects, signal } = this.#context;
    const { items, revision } = await objects.list(selector, { signal });
    const names = items.map(({ ref }) => ref.name);
    if (names.includes(corefileName)) this.#warnOfCorefile();
    await this.#adopt(names.includes(customDnsRef.name) ? await objects.get(customDnsRef, { signal }) : undefined);
    return revision;
  }

  async #watch(after: Revision): Promise<void> {
    const { objects, signal } = this.#context;
    for await (const batch of objects.watch(selector, { fromRevision: (after + 1) as Revision, signal })) {
      const names = batch.type === "changes" ? batch.changes.map((change) => changedRef(change).name) : [];
      if (names.includes(customDnsRef.name)) await this.#adopt(await objects.get(customDnsRef, { signal }));
    }
  }

  #warnOfCorefile(): void {
    if (this.#hasSeenCorefile) return;
    this.#hasSeenCorefile = true;
    this.#context.logger.warn("cluster DNS does not read the ConfigMap kube-system/coredns, but only coredns-custom");
  }

  async #adopt(object: CatalogObject | undefined): Promise<void> {
    if (object?.revision === this.#revision) return;
    const data = object !== undefined && isDecodable(object) ? object.value["data"] : undefined;
    const read =
      data instanceof Object ? (await import("@revoada/format/corefile")).readCustomDns({ ...data }) : undefined;
    const [problem] = [
      ...(read?.errors ?? []).map((note) => `a key of the ConfigMap coredns-custom: ${noteText(note)}`),
      ...(read?.refusals ?? []).map((note) => `a line of the ConfigMap coredns-custom: ${noteText(note)}`),
    ];
    const warnings = read?.warnings.slice(0, maxLoggedWarnings).map(noteText) ?? [];
    this.#revision = object?.revision;
    this.rules = read?.rules;
    this.problem = problem && `cluster DNS skips ${problem}`;
    if (this.problem !== undefined) this.#context.logger.warn(this.problem);
    if (warnings.length > 0) this.#context.logger.warn("cluster DNS ignores parts of coredns-custom", { warnings });
    this.#onChange();
  }
}

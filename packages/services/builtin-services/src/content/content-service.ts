import { type ClusterContent, gossipRouter, openClusterContent } from "@revoada/content-p2p/cluster";
import type { ContentMember } from "@revoada/content-p2p/internal";
import type { ClusterNodes, ProtocolHandler } from "@revoada/fabric";
import { isVoteOnly } from "@revoada/fabric/internal";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { ContentControl } from "./content-control.ts";
import type { ContentServiceOptions } from "./options.ts";
import { Registries } from "./registries.ts";

export interface ContentService {
  readonly content: ClusterContent;
  readonly handler: Required<ProtocolHandler>;
  readonly registries: Registries;
  readonly control: ContentControl;
  close(): Promise<void>;
}

const defaultQuotaBytes = 20 * 2 ** 30;
/** Content must not take the last disk space from the log. */
const minFreeBytes = 256 * 2 ** 20;

/** Parses `HOST` or `HOST=URL`. */
function parseMirror(setting: string): [host: string, url: string] {
  const [, host = "", url] = /^([^=]*)(?:=(.*))?$/.exec(setting) ?? [];
  return [host, url ?? `https://${host === "docker.io" ? "registry-1.docker.io" : host}`];
}

function mirrorsByHost(settings: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const urls = new Map<string, readonly string[]>();
  for (const [host, url] of settings.map(parseMirror)) urls.set(host, [...(urls.get(host) ?? []), url]);
  return urls;
}

function membersOf(nodes: ClusterNodes): ContentMember[] {
  const { members } = nodes.membership();
  return Array.from(nodes.formation().nodes, ([id, { zone, replica, limitedTo }]) => {
    const status = members.get(id)?.status;
    const isAlive = status === "alive" || status === "suspect";
    return {
      id,
      zone,
      isVoter: replica === "voter",
      isLimited: limitedTo !== undefined,
      isVoteOnly: isVoteOnly({ members }, id),
      isAlive,
    };
  });
}

/** Opens the content store and starts the configured registries. */
export async function startContentService(options: ContentServiceOptions): Promise<ContentService> {
  const { cluster, nodes, transport, config, directory, clock, random, metrics } = options;
  const cadenceMs = cluster.declaration.strategy.content.syncCadenceMs;
  const hints = gossipRouter({ membership: cluster.gossip(), cadenceMs, clock });
  const handler = Promise.withResolvers<Required<ProtocolHandler>>();
  const content = await openClusterContent({
    directory,
    clock,
    random,
    metrics,
    transport: {
      localId: transport.localId,
      request: transport.request.bind(transport),
      open: transport.open.bind(transport),
      // NodeContent has registered the protocol already, and forwards to this handler.
      handle(_protocol, given) {
        handler.resolve(given as Required<ProtocolHandler>);
        return () => {};
      },
    },
    catalog: cluster.catalog(),
    members: () => membersOf(nodes),
    routers: [hints, options.dht],
    mirrors: mirrorsByHost(config.mirrors ?? []),
    quotaBytes: config.quotaBytes ?? defaultQuotaBytes,
    uploadBytesPerSecond: config.uploadBytesPerSecond ?? Infinity,
    // Cached content must not cause disk pressure.
    minFreeBytes: Math.max(minFreeBytes, Math.ceil(1.25 * (options.service(programsKey)?.diskReserveBytes ?? 0))),
    logger: options.logger.child({ layer: "content" }),
  });
  const registries = new Registries(content, options);
  return {
    content,
    handler: await handler.promise,
    registries,
    control: new ContentControl(content, registries, options),
    async close() {
      registries.close();
      await content[Symbol.asyncDispose]();
      hints[Symbol.dispose]();
    },
  };
}

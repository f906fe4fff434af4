/** The rows of a report. */
import type { App, AppUrl } from "@revoada/fabric";
import { copyLabel } from "@revoada/workload/internal/objects";
import type { UrlResult } from "./ask/url-log.ts";
import type { Standing } from "./judge/tracker.ts";
import type { Identity, Surveyed } from "./survey/survey.ts";
import type { Url } from "./survey/urls.ts";

function nameOf(id: string, ids: { has(id: string): boolean }): string {
  const short = id.replace(/^(\w+:)?default\//, "$1");
  return ids.has(short) ? id : short;
}

/** An app of which only the name is known. `ids` has all apps. */
export function unknownApp({ id, namespace, isProject }: Identity, ids: { has(id: string): boolean }): App {
  const lists = { unchecked: [], urls: [], programs: [], claims: [], nodes: [] };
  return { id, name: nameOf(id, ids), namespace, isProject, state: "unknown", isMuted: false, ...lists };
}

function urlOf({ url, ingress, addresses }: Url, result: UrlResult | undefined): AppUrl {
  const answer = result?.outcome.answer;
  return {
    url,
    ingress: ingress.ref.name,
    address: result?.address || addresses[0],
    status: answer?.status,
    certificateExpiresMs: answer?.certificate?.fitsHost === true ? answer.certificate.untilMs : undefined,
  };
}

export function describeApp(
  app: Surveyed,
  standing: Standing,
  context: { readonly ids: { has(id: string): boolean }; resultOf(url: Url): UrlResult | undefined },
): App {
  return {
    ...unknownApp(app, context.ids),
    ...standing,
    // Without its network a copy may well fail, and nobody depends on it.
    isMuted: app.parts.some(({ labels }) => copyLabel in labels),
    urls: app.urls.map((url) => urlOf(url, context.resultOf(url))),
    programs: app.parts.map(({ program }) => program),
    claims: [...new Set(app.parts.flatMap(({ claims }) => claims))],
  };
}

export function byName(one: App, other: App): number {
  return one.name < other.name ? -1 : 1;
}

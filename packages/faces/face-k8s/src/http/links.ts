/** Rewrites the links of a proxied response, so that they lead through the proxy too. */

/** The attributes that hold one URL, by element, from the attribute indexes of HTML 4 and HTML 5. */
const elementsByAttribute: Readonly<Record<string, readonly string[]>> = {
  action: ["form"],
  background: ["body"],
  cite: ["blockquote", "del", "ins", "q"],
  classid: ["object"],
  codebase: ["applet", "object"],
  data: ["object"],
  formaction: ["button", "input"],
  href: ["a", "area", "base", "link"],
  icon: ["command"],
  longdesc: ["frame", "iframe", "img"],
  manifest: ["html"],
  poster: ["video"],
  profile: ["head"],
  src: ["audio", "embed", "frame", "iframe", "img", "input", "script", "source", "video"],
  usemap: ["img", "input", "object"],
};
const links = new Set(
  Object.entries(elementsByAttribute).flatMap(([name, elements]) => elements.map((element) => `${element} ${name}`)),
);

/** Elements whose content is not markup. */
const rawText = /^(?:script|style|textarea|title)$/;

/** Where a backend is reached: the proxy's path, and the hosts by which the backend may name itself. */
export interface ProxyLocation {
  readonly prefix: string;
  readonly hosts: readonly string[];
}

/** Puts the prefix before an absolute path on the backend. Relative URLs and those of other hosts stay. */
export function rewriteUrl(url: string, { prefix, hosts }: ProxyLocation): string {
  const [origin = "", host] = /^(?:https?:)?\/\/([^/?#]*)/i.exec(url) ?? [];
  const path = url.slice(origin.length);
  if ((host !== undefined && !hosts.includes(host)) || !path.startsWith("/") || path.startsWith("//")) return url;
  return path.startsWith(prefix) ? path : `${prefix}${path}`;
}

function rewriteAttributes(element: string, text: string, location: ProxyLocation): string {
  return text.replaceAll(
    /([^\s"'=/]+)(?:(\s*=\s*)(?:"([^"]*)"|'([^']*)'|([^\s"']+)))?/g,
    (whole, name: string, equals: string | undefined, double?: string, single?: string, bare?: string) => {
      if (equals === undefined || !links.has(`${element} ${name.toLowerCase()}`)) return whole;
      const quote = double === undefined ? (single === undefined ? "" : "'") : '"';
      return `${name}${equals}${quote}${rewriteUrl(double ?? single ?? bare ?? "", location)}${quote}`;
    },
  );
}

/** The offset of the `>` that ends a tag, outside of quoted values; the length of the text without one. */
function tagEnd(html: string, from: number): number {
  const marks = /=\s*(["'])|>/g;
  for (marks.lastIndex = from; ;) {
    const mark = marks.exec(html);
    if (mark === null) return html.length;
    if (mark[1] === undefined) return mark.index;
    marks.lastIndex = html.indexOf(mark[1], marks.lastIndex) + 1;
    if (marks.lastIndex === 0) return html.length;
  }
}

function offsetOf(pattern: RegExp, html: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.exec(html)?.index ?? html.length;
}

/** Rewrites the URLs in the attributes of a page, in linear time. Everything else is kept as it is. */
export function rewriteHtml(html: string, location: ProxyLocation): string {
  const opening = /<!--|<([a-z][^\s/>]*)/gi;
  const parts: string[] = [];
  let copied = 0;
  for (let tag = opening.exec(html); tag !== null; tag = opening.exec(html)) {
    const start = opening.lastIndex;
    const element = tag[1]?.toLowerCase();
    if (element === undefined) {
      opening.lastIndex = offsetOf(/-->/g, html, start);
      continue;
    }
    const end = tagEnd(html, start);
    parts.push(html.slice(copied, start), rewriteAttributes(element, html.slice(start, end), location));
    copied = end;
    opening.lastIndex = rawText.test(element) ? offsetOf(new RegExp(`</${element}`, "gi"), html, end) : end;
  }
  return parts.join("") + html.slice(copied);
}

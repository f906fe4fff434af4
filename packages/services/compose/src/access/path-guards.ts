/** Tells the redirects and rewrites that may keep visitors from some paths. What it does not understand counts as one. */

/** Apps redirect these for their clients' sake, as Nextcloud does. They hide nothing. */
export const isWellKnown = (path: string): boolean => /^\/\.well-known(\/|\*?$)/.test(path);

const maxAlternatives = 64;
const innermostGroup = /\((?:\?:|\?P?<\w+>)?([^()]*)\)(\?)?/;

/** The alternatives of a pattern, without groups. A run of characters that has no slash becomes `_`. */
function alternativesOf(pattern: string): readonly string[] | undefined {
  const plain = pattern
    .replaceAll(/\\([./:-])/g, "$1")
    .replaceAll(/\[\^\.?\/[.:]?\][+*]|\\[dw][+*]/g, "_")
    .replace(/^\(\?i\)/, "");
  if (/\)[+*{]|\\[()|]/.test(plain)) return undefined;
  let texts = [plain];
  while (texts.some((text) => innermostGroup.test(text))) {
    texts = texts.flatMap((text) => {
      const [group, choices = "", optional] = innermostGroup.exec(text) ?? [];
      if (group === undefined) return text;
      return [...choices.split("|"), ...(optional ? [""] : [])].map((one) => text.replace(group, () => one));
    });
    if (texts.length > maxAlternatives) return undefined;
  }
  return texts.flatMap((text) => text.split("|"));
}

const needsWellKnown = (pattern: string): boolean => /\/\.well-known(?![?*])/.test(pattern);

/** True unless a pattern for URLs takes whole hosts, or only `/` or `/.well-known`. */
export function redirectsSomePaths(pattern: string, replacement: string): boolean {
  const keepsPath = /\$\{?\w+\}?$/.test(replacement);
  const isHarmless = (text: string): boolean => {
    if (needsWellKnown(text) || /^\^?(\.[*+]\$?)?$/.test(text)) return true;
    const [, host, path = ""] = /^\^?(?:https?\??|\.[*+]):\/\/([^/$]*)(.*)$/.exec(text) ?? [];
    if (host === undefined || /[[\\{]/.test(host)) return false;
    // A wildcard in the host reaches into the path, as in `.*\.php`. Only the rest of a name and a slash may follow it.
    if (/\.[*+]./.test(host) && !(path.startsWith("/") && /\.[*+](\.[\w-]+){2,}$/.test(host))) return false;
    if (/^((\/\??)?(\.\*\$?)?|\$)$/.test(path)) return true;
    if (/^\/\.\+\$?$/.test(path)) return keepsPath;
    return /^\/\??\$$/.test(path) && !/\.[*+]$/.test(host);
  };
  return alternativesOf(pattern)?.every(isHarmless) !== true;
}

/** True unless a pattern for paths takes only `/` or `/.well-known`. */
export function takesSomePaths(pattern: string): boolean {
  return alternativesOf(pattern)?.every((text) => needsWellKnown(text) || /^\^(\/\??)?\$$/.test(text)) !== true;
}

/** True for a middleware of Traefik's that may keep visitors from some paths. After `stripprefix`, every path is still within reach. */
export function confinesVisitors(type: string, values: ReadonlyMap<string, string>): boolean {
  const option = (name: string): string => values.get(`${type}.${name}`) ?? "";
  if (type === "addprefix") return option("prefix") !== "/";
  if (type === "redirectregex") return redirectsSomePaths(option("regex"), option("replacement"));
  if (type === "replacepathregex" || type === "stripprefixregex") return takesSomePaths(option("regex"));
  return type === "replacepath";
}

/** True unless Caddy's `redir`, `rewrite` or `respond` takes only `/` or `/.well-known`, or redirects the whole host. */
export function caddyConfines(directive: string, value: string): boolean {
  const [, matcher = "*"] = /^\s*["`]?([/@][^\s"`]*)/.exec(value) ?? [];
  if (matcher === "/" || isWellKnown(matcher)) return false;
  return directive !== "redir" || !["*", "/*"].includes(matcher);
}

/** The CEL URL library. */
import type { Environment } from "@marcbachmann/cel-js";
import { isUrl } from "../custom/formats.ts";

/** A URL as it was written. The built-in class would drop a default port, and add or resolve a path. */
class Url {
  readonly text: string;
  readonly scheme: string;
  readonly host: string;
  readonly path: string;
  readonly query: URLSearchParams;

  constructor(text: string) {
    if (!isUrl(text)) throw new Error(`${JSON.stringify(text)} is not an absolute URL or path`);
    const [, scheme = "", authority = "", path = "", query] =
      /^(?:([^:/]+):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?/.exec(text) ?? [];
    // Browsers read a backslash as a slash, and would reach another host than the one that a rule has checked.
    if (/[\\\s]/.test(authority)) throw new Error(`${JSON.stringify(text)} has an invalid host`);
    this.text = text;
    this.scheme = scheme.toLowerCase();
    this.host = authority.slice(authority.lastIndexOf("@") + 1);
    this.path = path;
    this.query = new URLSearchParams(query);
  }
}

export function addUrls(environment: Environment): void {
  environment
    .registerType("URL", { ctor: Url, fields: {} })
    .registerFunction("url(string): URL", (text: string) => new Url(text))
    .registerFunction("isURL(string): bool", isUrl)
    .registerOperator("URL == URL", (one: Url, other: Url) => one.text === other.text)
    .registerFunction("URL.getScheme(): string", ({ scheme }: Url) => scheme)
    .registerFunction("URL.getHost(): string", ({ host }: Url) => host)
    .registerFunction("URL.getHostname(): string", ({ host }: Url) => host.replaceAll(/[[\]]|:\d*$/g, ""))
    .registerFunction("URL.getPort(): string", ({ host }: Url) => /:(\d+)$/.exec(host)?.[1] ?? "")
    .registerFunction("URL.getEscapedPath(): string", ({ path }: Url) => path.replaceAll(/[^%]+/g, encodeURI))
    .registerFunction("URL.getQuery(): map", ({ query }: Url) =>
      Object.fromEntries(query.keys().map((key) => [key, query.getAll(key)])),
    );
}

import { expect, test } from "vitest";
import { rewriteHtml, rewriteUrl } from "../../src/http/links.ts";

const location = { prefix: "/p", hosts: ["localhost"] };

test.each([
  ["/a?b#c", "/p/a?b#c"],
  ["http://localhost/a/", "/p/a/"],
  ["/p/a", "/p/a"],
  ["a/b", "a/b"],
  ["//example.org/a", "//example.org/a"],
  ["https://example.org/a", "https://example.org/a"],
])("the URL %s becomes %s", (url, expected) => expect(rewriteUrl(url, location)).toBe(expected));

test.each([
  [`<A title="a>b" HREF = '/a'>/b</a>`, `<A title="a>b" HREF = '/p/a'>/b</a>`],
  ['<img src=/a alt=/b><form action="/">', '<img src=/p/a alt=/b><form action="/p/">'],
  [
    `<script src="/a">'<a href="/b">'</script><a href="/c">`,
    `<script src="/p/a">'<a href="/b">'</script><a href="/p/c">`,
  ],
  ['<!-- <a href="/a"> --><div href="/a">', '<!-- <a href="/a"> --><div href="/a">'],
  ['<a href="/a', '<a href="/a'],
])("the page %s becomes %s", (html, expected) => expect(rewriteHtml(html, location)).toBe(expected));

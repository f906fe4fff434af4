/** The gateways in the text of `/proc/net/route`, which has addresses as little-endian hexadecimal numbers. */
export function routersIn(routes: string): readonly string[] {
  const gateways = routes.matchAll(/^\S+\t[\dA-F]{8}\t(?!0{8})([\dA-F]{8})\t/gm);
  return Array.from(gateways, ([, hex = ""]) =>
    [6, 4, 2, 0].map((at) => Number.parseInt(hex.slice(at, at + 2), 16)).join("."),
  );
}

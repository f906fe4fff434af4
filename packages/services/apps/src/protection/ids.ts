import type { App, AppProgram } from "@revoada/fabric";

/** The ids of a program and its pods, as in `Risk.affects`. */
export function idsOfProgram({ face, kind, namespace, name, pods }: AppProgram): readonly string[] {
  const own =
    face === "kubernetes"
      ? `program/${kind.toLowerCase()}/${namespace}/${name}`
      : [face, namespace, name].filter(Boolean).join("/");
  return [own, ...pods.map((pod) => `pod/${pod}`)];
}

/** All that an app needs. A risk of the ingress controller affects its Ingresses. */
export function idsOfApp({ programs, claims, urls, namespace }: App): ReadonlySet<string> {
  return new Set([
    ...programs.flatMap(idsOfProgram),
    ...claims.map((claim) => `volume/${claim}`),
    ...urls.map(({ ingress }) => `ingress/${namespace}/${ingress}`),
    ...urls.flatMap(({ address }) => (address === undefined ? [] : `address/${address}`)),
  ]);
}

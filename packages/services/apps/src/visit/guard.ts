import { guardAnnotation, ownMiddlewaresAnnotation } from "@revoada/workload/internal/objects";

/** What may answer in an app's place. A `login` lets no request pass that has no password. */
export type Guard = "login" | "other";

/** From the annotations of an Ingress and of the Service behind it. An owner's middleware may be a guard too. */
export function guardIn(
  ofIngress: (name: string) => string | undefined,
  ofService: (name: string) => string | undefined,
): Guard | undefined {
  const steps = ofService(guardAnnotation) ?? "";
  if (steps.includes('"type":"login"')) return "login";
  const others = [
    ownMiddlewaresAnnotation,
    "nginx.ingress.kubernetes.io/auth-type",
    "nginx.ingress.kubernetes.io/auth-url",
  ];
  return steps !== "" || others.some((name) => ofIngress(name)) ? "other" : undefined;
}

import type { Container, EnvVar, LifecycleHandler, Probe } from "../types/container.ts";
import { change, changeEach, fill, fillZero } from "./fill.ts";

/** `Always` for an image whose tag is `latest` or that has neither tag nor digest, else `IfNotPresent`. */
export function pullPolicyOf(image = ""): "Always" | "IfNotPresent" {
  if (image === "" || image.includes("@")) return "IfNotPresent";
  const tag = /:([^:/]+)$/.exec(image)?.[1] ?? "latest";
  return tag === "latest" ? "Always" : "IfNotPresent";
}

function withHandlerDefaults<Handler extends LifecycleHandler | Probe>(handler: Handler): Handler {
  return change<LifecycleHandler | Probe, "httpGet">(handler, "httpGet", (action) =>
    fill(action, { path: "/", scheme: "HTTP" }),
  ) as Handler;
}

function withProbeDefaults(probe: Probe): Probe {
  const filled = fillZero(probe, { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 });
  const handled = withHandlerDefaults(filled);
  return change(handled, "grpc", (action) => ({ service: "", ...action }));
}

function withVariableDefaults(variable: EnvVar): EnvVar {
  return change(variable, "valueFrom", (from) =>
    change(
      change(from, "fieldRef", (field) => fill(field, { apiVersion: "v1" })),
      "resourceFieldRef",
      (field) => fill(field, { divisor: "0" }),
    ),
  );
}

/** Applies the defaults of a container. */
export function withContainerDefaults<Type extends Container>(container: Type): Type {
  let next: Container = fill<Container>(container, {
    imagePullPolicy: pullPolicyOf(container.image),
    resources: {},
    terminationMessagePath: "/dev/termination-log",
    terminationMessagePolicy: "File",
  });
  next = changeEach(next, "ports", (port) => fill(port, { protocol: "TCP" }));
  next = changeEach(next, "env", withVariableDefaults);
  for (const probe of ["livenessProbe", "readinessProbe", "startupProbe"] as const)
    next = change(next, probe, withProbeDefaults);
  next = change(next, "lifecycle", (lifecycle) =>
    change(change(lifecycle, "postStart", withHandlerDefaults), "preStop", withHandlerDefaults),
  );
  return next as Type;
}

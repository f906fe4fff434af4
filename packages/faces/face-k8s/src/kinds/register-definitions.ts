import { type KubeObject, textAt } from "../api/object.ts";
import type { Informer, Lookup } from "../store/informer.ts";
import { customKinds, isEstablished } from "./custom-kinds.ts";
import type { KindRegistry } from "./registry.ts";

/** The API group that a CustomResourceDefinition extends. */
export function groupOfDefinition(definition: KubeObject): string {
  return textAt(definition, "spec", "group");
}

/** Keeps the kinds of the established definitions in the registry. Returns the lookup of definitions by their group. */
export function registerDefinitions(definitions: Informer, registry: KindRegistry): Lookup {
  const inGroup = definitions.groupBy((definition) => [groupOfDefinition(definition)]);
  definitions.onChange(({ object, previous }) => {
    for (const group of new Set([object, previous].filter((one) => one !== undefined).map(groupOfDefinition)))
      registry.setCustom(group, inGroup(group).filter(isEstablished).flatMap(customKinds));
  });
  return inGroup;
}

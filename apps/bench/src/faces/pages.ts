/** The time of one page of 1,000 ConfigMaps. */
import type { Fleet } from "../fleet.ts";
import { elapsedMs } from "../host.ts";
import { median } from "../statistics.ts";

/** Enough for the median to fall after the warm-up of the JIT compiler. */
const pages = 70;

/** Returns a function that reads the next page. A list that ends starts over. */
async function pagerOf(fleet: Fleet): Promise<() => Promise<void>> {
  const { face } = await (await fleet.leader()).daemon.client();
  let next: string | undefined;
  return async () => {
    next = (await face.list({ kind: "ConfigMap" }, next === undefined ? {} : { next })).next;
  };
}

/** The median time of a page in each of two clusters, which alternate page by page. */
export async function comparePages(one: Fleet, other: Fleet): Promise<readonly [number, number]> {
  const readFirst = await pagerOf(one);
  const readSecond = await pagerOf(other);
  const firstMs: number[] = [];
  const secondMs: number[] = [];
  for (let page = 0; page < pages; page++) {
    firstMs.push(await elapsedMs(readFirst));
    secondMs.push(await elapsedMs(readSecond));
  }
  return [median(firstMs), median(secondMs)];
}

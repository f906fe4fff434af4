import type { AppState } from "@revoada/fabric";
import type { AppRow, Tone } from "../src/protocol.ts";
import { compareText, isTroubled } from "./format.ts";

/** The worst first. Only an app that has answered is green. */
export const appTones: Readonly<Record<AppState, Tone>> = {
  down: "bad",
  failing: "warning",
  unknown: "warning",
  starting: "idle",
  up: "good",
  running: "idle",
  stopped: "idle",
};
const order = Object.keys(appTones);

export const stateName = (state: AppState): string => (state === "unknown" ? "not known" : state);

const hasCertificateTrouble = ({ urls }: AppRow): boolean =>
  urls.some(({ certificate }) => certificate !== undefined && isTroubled(certificate));

export function worstFirst(one: AppRow, other: AppRow): number {
  return (
    order.indexOf(one.state) - order.indexOf(other.state) ||
    Number(hasCertificateTrouble(other)) - Number(hasCertificateTrouble(one)) ||
    compareText(one.name, other.name)
  );
}

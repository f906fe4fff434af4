import type { App, AppSurvival, RiskReport } from "@revoada/fabric";
import { idsOfApp } from "./ids.ts";

/** A prediction says what would move. It says nothing of an app that does not work today. */
const whyUntested: Partial<Record<App["state"], string>> = {
  down: "it is down",
  starting: "it has not worked yet",
  stopped: "it is stopped",
};

/** An accepted risk counts too: accepting it does not bring the app back. */
export function survivalOf(app: App, report: RiskReport | undefined): AppSurvival {
  if (report === undefined) return { state: "unknown", why: "this node runs without the service risks" };
  if (report.nodes.length === 0) return { state: "unknown", why: report.summary.replace(/^not known: /, "") };
  const ids = idsOfApp(app);
  const concernsApp = (affects: readonly string[] | undefined): boolean => affects?.some((id) => ids.has(id)) === true;
  const risk = report.nodes.length === 1 ? report.risks[0] : report.risks.find(({ affects }) => concernsApp(affects));
  if (risk !== undefined) return { state: "at-risk", why: risk.message };
  const untested = whyUntested[app.state];
  if (untested !== undefined) return { state: "unknown", why: untested };
  const doubt = report.doubts?.find(({ affects }) => affects === undefined || concernsApp(affects));
  return doubt === undefined ? { state: "survives" } : { state: "doubtful", why: `not known: ${doubt.message}` };
}

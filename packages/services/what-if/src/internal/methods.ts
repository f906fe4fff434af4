/** For Revoada's own packages. Any release may change it. */
export { acceptRisk, listRisks, predictLoss, reportRisks, type RiskList, unacceptRisk } from "../methods.ts";

import type { AppBackup, AppSurvival } from "@revoada/fabric";
import type { AppCertificate, AppLink, AppRow, RowState } from "../src/protocol.ts";
import { AppHistory, HistoryLegend } from "./app-history.tsx";
import { appTones, stateName, worstFirst } from "./app-states.ts";
import { day, matches, sentence, when } from "./format.ts";
import { useQuery } from "./hooks.ts";
import { Advice, type ClusterProps, Empty, Filter, Heading, Notice, State, usePaged, Why } from "./parts.tsx";

const pageApps = 50;
/** A host that is a pattern cannot be opened. */
const plainUrl = /^https?:\/\/[a-z\d.-]+(:\d+)?(\/|$)/;

const survivals: Readonly<Record<AppSurvival["state"], RowState>> = {
  survives: { state: "survives", tone: "good" },
  doubtful: { state: "in doubt", tone: "warning" },
  "at-risk": { state: "at risk", tone: "warning" },
  unknown: { state: "not known", tone: "idle" },
};

function backupCondition({ state, atMs }: AppBackup): RowState {
  const conditions: Record<AppBackup["state"], RowState> = {
    saved: { state: when(atMs ?? 0) || "saved", tone: "good" },
    partial: { state: atMs ? `in part, ${when(atMs)}` : "in part", tone: "warning" },
    never: { state: "never", tone: "warning" },
    "no-data": { state: "no volume", tone: "idle" },
    unknown: { state: "not known", tone: "idle" },
  };
  return conditions[state];
}

function Certificate({ of: { state, tone, issuer, expiresMs, why } }: { readonly of: AppCertificate }) {
  const facts = [state.toLowerCase(), expiresMs && `until ${day(expiresMs)}`, issuer && `from ${issuer}`];
  return (
    <>
      <p class={`why dot ${tone}`}>Certificate: {facts.filter(Boolean).join(", ")}</p>
      <Why text={why} />
    </>
  );
}

function Link({ of: { url, address, status, certificate } }: { readonly of: AppLink }) {
  return (
    <li>
      {plainUrl.test(url) ? (
        <a href={url} target="_blank" rel="noreferrer">
          {url}
        </a>
      ) : (
        url
      )}{" "}
      <small>{[address && `at ${address}`, status && `HTTP ${status}`].filter(Boolean).join(", ")}</small>
      {certificate && <Certificate of={certificate} />}
    </li>
  );
}

function Fact({ name, of: { state, tone, why } }: { readonly name: string; readonly of: RowState }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        <span class={`dot ${tone}`}>{state}</span>
        <Why text={why} />
      </dd>
    </div>
  );
}

function Card({ app, nowMs }: { readonly app: AppRow; readonly nowMs: number }) {
  const { name, state, sinceMs, why, planned, mutedUntilMs, history, backup, survival } = app;
  return (
    <article class={`app panel ${appTones[state]}`} aria-label={name}>
      <div class="about">
        <div class="chips">
          <h2>{name}</h2>
          <State of={{ state: stateName(state), tone: appTones[state] }} />
          {sinceMs !== undefined && <small>since {when(sinceMs)}</small>}
          {planned && <span class="tag">during {planned}</span>}
          {app.isMuted && <span class="tag">muted{mutedUntilMs !== undefined && ` until ${when(mutedUntilMs)}`}</span>}
        </div>
        {why && (
          <p>
            <Advice text={why} />
          </p>
        )}
        <ul>
          {app.urls.map((link, index) => (
            <Link key={index} of={link} />
          ))}
        </ul>
        {app.unchecked.map((text) => (
          <Why key={text} text={`Not checked: ${text}`} />
        ))}
      </div>
      {history ? <AppHistory history={history} nowMs={nowMs} /> : <small>The last 30 days are not read yet.</small>}
      <dl>
        {backup && <Fact name="Last backup" of={{ ...backupCondition(backup), why: backup.why }} />}
        {survival && <Fact name="If a machine is lost" of={{ ...survivals[survival.state], why: survival.why }} />}
      </dl>
    </article>
  );
}

export function Apps({ cluster: { apps }, summary: { appsUnknown, nowMs } }: ClusterProps) {
  const [query, setQuery] = useQuery();
  const rows = apps
    .filter(({ name, state, urls }) => matches(query, [name, stateName(state), ...urls.map(({ url }) => url)]))
    .toSorted(worstFirst);
  const [shown, more] = usePaged(rows, pageApps);
  return (
    <>
      <Heading title="Apps">
        <Filter label="Filter by name, URL or state" value={query} onChange={setQuery} />
      </Heading>
      {appsUnknown && <Notice tone="warning" title={sentence(`the states of apps are not known: ${appsUnknown}`)} />}
      {rows.length === 0 && !appsUnknown && (
        <Empty>{query === "" ? "There are no apps that your roles let you see." : "No app matches."}</Empty>
      )}
      {shown.map((app) => (
        <Card key={app.id} app={app} nowMs={nowMs} />
      ))}
      {more}
      {rows.length > 0 && (
        <div class="spread">
          <p class="muted">
            Each URL is asked at the cluster's own address. Public DNS and the router's forwarding are not checked.
          </p>
          <HistoryLegend />
        </div>
      )}
    </>
  );
}

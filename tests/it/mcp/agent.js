// Drives `journeyctl mcp` with the official client. Runs in a temporary directory that contains `admin.token`.
const assert = require('node:assert/strict');
const { execFileSync, spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const readline = require('node:readline');
const { Client } = require('@modelcontextprotocol/sdk/client/index.js');
const { StdioClientTransport } = require('@modelcontextprotocol/sdk/client/stdio.js');

const { journeyctl: [program, ...leading], address } = JSON.parse(process.argv[2]);
const line = (user, ...words) => [...leading, '--address', address, '--token-file', `${user}.token`, ...words];
const ctl = (user, ...words) => JSON.parse(execFileSync(program, line(user, '-o', 'json', ...words)));

// The other scenarios need features that the server does not declare, or the fixture tools of the suite's own server.
const SCENARIOS = [
  'server-initialize', 'ping', 'tools-list', 'server-sse-multiple-streams', 'dns-rebinding-protection',
];

const CONTENT = 'content: hello\nvariants: [ { channel: email, subject: Hello, body: Welcome } ]\n';
const BROADCAST = `journey: news
entry: [ { api: enroll } ]
steps: { send: { message: { content: news, channels: [web] } } }
---
content: news
variants: [ { channel: web, body: "Hi {{ '' }}, {{ customer.id }}" } ]
`;
const journey = (delay, id = 'welcome') => `journey: ${id}
entry: [ { event: signed_up } ]
policy: { purpose: service }
steps:
  rest: { delay: ${delay}, next: greet }
  greet: { message: { content: hello, channels: [email] } }
`;
const withContent = (text) => `${text}---\n${CONTENT}`;
const withTest = (text, sent) => `${text}tests:
  - { name: greets, given: [ { at: 0s, event: signed_up } ], until: 5d, expect: { sent: [${sent}] } }
`;
const signUp = {
  id: '1', customer_id: 'ann-private', name: 'signed_up', occurred_at: new Date(), properties: { plan: 'pro' },
};

function file(name, text) {
  fs.writeFileSync(name, text);
  return name;
}

async function connect(user, ...flags) {
  const client = new Client({ name: 'test', version: '1' });
  await client.connect(new StdioClientTransport({ command: program, args: line(user, 'mcp', ...flags) }));
  const call = async (name, input, isError) => {
    const result = await client.callTool({ name, arguments: input });
    const texts = result.content.map((it) => it.text);
    assert.equal(result.isError, isError, `${name} ${JSON.stringify(input)}: ${texts}`);
    return texts;
  };
  return {
    client,
    json: async (name, input = {}) => JSON.parse((await call(name, input, false))[0]),
    error: async (name, input) => (await call(name, input, true)).join('\n'),
  };
}

// Everything that a publish or a send would change.
const state = () => JSON.stringify([
  ctl('admin', 'document', 'list'), ctl('admin', 'op', 'list'), ctl('admin', 'journey', 'counts', 'welcome'),
]);

async function readOnlyTools() {
  const withheld = 'journey: withheld\nparallel_run: {}\nentry: [ { event: moved } ]\nsteps: { rest: { delay: 1d } }\n';
  ctl('admin', 'journey', 'publish', file('withheld.yaml', withheld));
  const before = state();
  const agent = await connect('admin');
  const yaml = withContent(withTest(journey('2d'), 'hello'));
  const calls = {
    list_journeys: [{}, /"id":"welcome"/],
    list_documents: [{ kind: 'content' }, /"id":"hello"/],
    get_document: [{ kind: 'journey', id: 'welcome' }, /delay: 1d/],
    get_language_schema: [{ kind: 'journey' }, /"steps"/],
    list_event_fields: [{}, /plan/],
    get_report: [{ journey: 'welcome', interval: 'total' }, /entered/],
    get_experiment_results: [{ journey: 'welcome' }, /^[{[]/],
    list_skip_reasons: [{}, /^[{[]/],
    list_operations: [{}, /^[{[]/],
    explain_customer: [{ customer: signUp.customer_id }, /"journey":"welcome"/],
    compare_parallel_run: [{ journey: 'withheld' }, /Nothing to compare/],
    check: [{ yaml }, /"id":"welcome"/],
    test: [{ yaml }, /"passed":true/],
    plan: [{ yaml }, /"planId"/],
    simulate: [{ yaml, events: [signUp] }, /welcome/],
    forecast: [{ days: 3, operation: 'pause: welcome' }, /"more_messages":{[^}]*"value":-1/],
    proofread: [{ yaml: BROADCAST }, /"example_customer_id":"ann-private"/],
  };
  const { tools } = await agent.client.listTools();
  assert.deepEqual(tools.map((it) => it.name), Object.keys(calls));
  assert.ok(tools.every((it) => it.annotations.readOnlyHint));
  for (const [name, [input, expected]] of Object.entries(calls)) {
    assert.match(JSON.stringify(await agent.json(name, input)), expected);
  }
  assert.match(JSON.stringify(await agent.json('simulate', { yaml, archive: '1d', compare_live: true })), /welcome/);
  // These drafts refer to the published message.
  const draft = withTest(journey('2d'), 'hello');
  assert.deepEqual((await agent.json('test', { yaml: draft })).tests.map((it) => it.passed), [true]);
  const sent = async (input) => (await agent.json('simulate', { yaml: draft, ...input })).journeys.welcome.messages;
  assert.equal((await sent({ events: [signUp] })).hello, 1);
  assert.ok(!(await sent({ events: [signUp], until: new Date(Date.now() + 60_000) }))?.hello);
  assert.match(await agent.error('simulate', { yaml }), /one of the arguments `events` and `archive`/);
  assert.equal((await agent.json('get_document', { kind: 'message', id: 'hello' })).kind, 'content');
  assert.match(JSON.stringify(await agent.json('forecast')), /ann-private/);
  await assert.rejects(agent.client.callTool({ name: 'publish', arguments: { yaml } }), /no tool `publish`/);

  assert.match(await agent.error('check', { yaml: journey('soon') }), /"line":5/);
  assert.match(await agent.error('check', {}), /`yaml` is required/);
  assert.match(await agent.error('forecast', { days: 'ten' }), /`days` must match/);
  assert.match(await agent.error('get_language_schema', { kind: 'nothing' }), /must be one of.*policy/);
  assert.match(await agent.error('get_document', { kind: 'journey', id: '--help' }), /--help/);
  await agent.client.close();
  assert.equal(state(), before);
}

async function personalData(agent) {
  assert.match(await agent.error('explain_customer', { customer: signUp.customer_id }), /needs the role care/);
  const denied = await agent.error('simulate', { yaml: withContent(journey('2d')), archive: '1d' });
  assert.match(denied, /role care/);
  assert.doesNotMatch(denied, /replaying/);
  assert.doesNotMatch(JSON.stringify(await agent.json('forecast')), /ann-private/);
  const copy = await agent.json('proofread', { yaml: BROADCAST, customer: signUp.customer_id });
  assert.equal(copy.groups[0].problem, 'blank_value');
  assert.doesNotMatch(JSON.stringify(copy), /ann-private/);
  assert.match(await agent.error('proofread', { yaml: journey('2d', 'other') }), /is not a broadcast/);
}

async function publishing(agent) {
  const before = state();
  const approve = (user, text) => ctl(user, 'journey', 'approve', file('approved.yaml', text));
  const status = async (yaml) => (await agent.json('publish', { yaml })).status;
  const change = journey('2d');

  const proposal = await agent.json('publish', { yaml: withContent(change) });
  assert.equal(proposal.status, 'needs_approval');
  assert.match(proposal.plan.documents[0].differences[0], /2d/);
  assert.ok(proposal.forecast.change, JSON.stringify(proposal.forecast));
  assert.doesNotMatch(JSON.stringify(proposal), /ann-private/);
  assert.equal((await agent.json('publish', { yaml: change })).review, proposal.review);
  assert.match(await agent.error('publish', { yaml: change, approved: true }), /`approved` is not an argument/);
  assert.equal(await status(withContent(journey('1d'))), 'unchanged');

  approve('agent', change);
  assert.equal(await status(change), 'needs_approval', "the agent's own approval");
  approve('person', journey('3d'));
  assert.equal(await status(change), 'needs_approval', 'the approval of another text');

  const beyondACanary = [
    journey('2d', 'other'),
    `${change}---\n${journey('2d', 'other')}`,
    change.replace('signed_up', 'registered'),
    `${change}migrate: { map: { rest: greet } }\n`,
    CONTENT.replace('Welcome', 'Hi'),
  ];
  for (const yaml of beyondACanary) {
    approve('person', yaml);
    assert.equal(await status(yaml), 'needs_manual_publish', yaml);
  }
  const failing = withTest(journey('4d'), '');
  approve('person', failing);
  assert.match(await agent.error('publish', { yaml: failing }), /1 test failed; nothing was published/);
  assert.equal(state(), before);

  approve('person', change);
  const released = await agent.json('publish', { yaml: withContent(change), reason: 'a longer wait' });
  assert.equal(released.status, 'canary_started');
  const [live] = (await agent.json('list_journeys')).journeys;
  assert.deepEqual([live.version, live.canary], [2, '10%']);

  ctl('admin', 'op', 'revert', String(released.operation), '--yes');
  assert.equal(await status(change), 'needs_approval', 'an approval from before the rollback');
}

async function conformance() {
  const exposed = spawnSync(program, line('agent', 'mcp', '--listen', '0.0.0.0:0'), { timeout: 60_000 });
  assert.match(String(exposed.stderr), /not a loopback address/);

  const server = spawn(program, line('agent', 'mcp', '--allow-publish', '--listen', '127.0.0.1:0'));
  try {
    const [first] = await once(readline.createInterface(server.stderr), 'line');
    const [url] = first.match(/http:\S+/);
    const suite = require.resolve('@modelcontextprotocol/conformance/dist/index.js');
    for (const scenario of SCENARIOS) {
      const ran = spawnSync(process.execPath, [suite, 'server', '--url', url, '--scenario', scenario]);
      assert.match(String(ran.stdout), /Passed: ([1-9]\d*)\/\1, 0 failed, 0 warnings/, `${ran.stdout}${ran.stderr}`);
    }
  } finally {
    server.kill();
  }
}

async function main() {
  for (const user of ['agent', 'person']) {
    file(`${user}.token`, ctl('admin', 'token', 'create', user, '--role', 'author').text);
  }
  ctl('admin', 'journey', 'publish', file('live.yaml', withContent(journey('1d'))));
  ctl('admin', 'ingest', file('events.jsonl', JSON.stringify(signUp)));
  await readOnlyTools();
  const agent = await connect('agent', '--allow-publish', '--canary', '10%');
  await personalData(agent);
  await publishing(agent);
  await agent.client.close();
  await conformance();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

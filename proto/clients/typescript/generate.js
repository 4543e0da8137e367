// Writes src/generated from the files of proto/journey/v1.
import { execFileSync } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';

for (const made of ['src/generated', 'dist']) rmSync(made, { recursive: true, force: true });

// The folders by name: below this one lie .proto files of others.
const config = { version: 'v2', modules: [{ path: '.', excludes: ['clients/.venv', 'clients/typescript'] }] };
const plugin = {
  local: 'protoc-gen-es',
  out: 'clients/typescript/src/generated',
  opt: 'target=ts,import_extension=js',
};
const template = { version: 'v2', plugins: [plugin] };
const paths = ['--path=journey/v1', '--path=clients/refusal.proto'];
const flags = [`--config=${JSON.stringify(config)}`, `--template=${JSON.stringify(template)}`];
execFileSync('buf', ['generate', ...flags, ...paths], { cwd: '../..', stdio: 'inherit' });

// The method options are for the server.
const modules = readdirSync('src/generated/journey/v1').filter((name) => name !== 'options_pb.ts').toSorted();
const exported = modules.map((name) => `export * from './journey/v1/${name.replace(/ts$/, 'js')}';\n`);
writeFileSync('src/generated/api.ts', exported.join(''));

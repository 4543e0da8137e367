// Solves the form's proof of work. It has its own SHA-256, because a frame in an http:// page has no crypto.subtle.

const primes = [];
for (let n = 2; primes.length < 64; n++) if (primes.every((prime) => n % prime)) primes.push(n);
const fraction = (number) => ((number % 1) * 2 ** 32) | 0;
const INITIAL = primes.slice(0, 8).map((prime) => fraction(Math.sqrt(prime)));
const ROUNDS = primes.map((prime) => fraction(Math.cbrt(prime)));
const rotate = (word, n) => (word >>> n) | (word << (32 - n));
const encoder = new TextEncoder();
const bytes = new Uint8Array(2048);
const view = new DataView(bytes.buffer);
const w = new Int32Array(64);

// The first 32 bits of the SHA-256 of a short text.
function hashStart(text) {
  const size = encoder.encodeInto(text, bytes).written;
  const end = (size + 72) & ~63;
  bytes.fill(0, size, end)[size] = 0x80;
  view.setUint32(end - 4, size * 8);
  let state = INITIAL;
  for (let block = 0; block < end; block += 64) {
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < 64; i++) {
      if (i < 16) w[i] = view.getInt32(block + i * 4);
      else {
        const x = w[i - 15], y = w[i - 2];
        w[i] = w[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3)) + w[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10));
      }
      const first = (h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + ROUNDS[i] + w[i]) | 0;
      const second = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      h = g; g = f; f = e; e = (d + first) | 0;
      d = c; c = b; b = a; a = (first + second) | 0;
    }
    state = [a, b, c, d, e, f, g, h].map((word, i) => (word + state[i]) | 0);
  }
  return state[0];
}

const form = document.forms[0];
const button = form.querySelector("button");
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const { challenge, email, nonce } = form.elements;
  button.disabled = email.readOnly = true;
  const [prefix, bits] = [`${challenge.value} ${email.value} `, Number(form.dataset.bits)];
  let n = 0;
  while (Math.clz32(hashStart(prefix + n)) < bits) {
    // The pause keeps the page responsive.
    if (++n % 50_000 === 0) await new Promise((resolve) => setTimeout(resolve));
  }
  nonce.value = n;
  form.submit();
});
// The browser's history restores the page with its disabled button.
addEventListener("pageshow", () => (button.disabled = form.elements.email.readOnly = false));

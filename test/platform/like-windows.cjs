/**
 * For `node --require`: imitates the file rules of Windows that differ from those of Linux. Only files that are open for
 * writing can be synced, permission bits show everything as readable by all, and a path and its descriptor can report
 * different devices.
 */
const fs = require('node:fs');
const os = require('node:os');

const { platform } = process;
// Native modules must still be loaded for the real platform.
os.platform = () => platform;
Object.defineProperty(process, 'platform', { value: 'win32' });
delete process.getuid;

function refuseUnlessWritable(fd) {
  try {
    fs.writeSync(fd, Buffer.alloc(0));
  } catch (cause) {
    throw Object.assign(new Error('EPERM: operation not permitted, fsync', { cause }), { code: 'EPERM' });
  }
}

for (const name of ['fsync', 'fdatasync']) {
  const [original, originalSync] = [fs[name], fs[`${name}Sync`]];
  fs[name] = (fd, done) => {
    try {
      refuseUnlessWritable(fd);
    } catch (error) {
      return process.nextTick(done, error);
    }
    return original(fd, done);
  };
  fs[`${name}Sync`] = (fd) => {
    refuseUnlessWritable(fd);
    originalSync(fd);
  };
}

const { open, stat } = fs.promises;
fs.promises.open = async (...args) => {
  const handle = await open(...args);
  for (const name of ['sync', 'datasync']) {
    const original = handle[name].bind(handle);
    handle[name] = async () => {
      refuseUnlessWritable(handle.fd);
      await original();
    };
  }
  return handle;
};

function statsOfPath(stats) {
  if (typeof stats?.mode === 'number') Object.assign(stats, { mode: stats.mode | 0o066, dev: 0 });
  return stats;
}

const { statSync } = fs;
fs.statSync = (...args) => statsOfPath(statSync(...args));
fs.promises.stat = async (...args) => statsOfPath(await stat(...args));

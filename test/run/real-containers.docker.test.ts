/** Under `run`, Testcontainers still starts some containers in Docker: Compose services, and images that the suite builds. */
import { describe, expect, it } from 'vitest';
import { docker } from '../support/docker.js';
import { needs } from '../support/needs.js';
import { compose, dockerVariables } from './docker.js';
import { Project } from './project.js';

const project = new Project();
const resultOf = async (scenario: string): Promise<unknown> =>
  (await project.run('real-containers.cjs', scenario, { env: await dockerVariables() })).result;

describe('a container that runs in Docker under run', needs(docker()), () => {
  it(
    'is reached if it is a Redis service of Compose, while other addresses stay redirected',
    needs(compose()),
    async () => {
      expect(await resultOf('compose')).toEqual({
        direct: 'Docker',
        named: 'Docker',
        child: ['Docker'],
        otherPort: 'Docker',
        otherAddresses: Array(3).fill('the launcher'),
        restarted: 'Docker',
        stopped: 'refused',
      });
    },
  );

  it('is recognised by port 6379, and its keys expire in step with the test', async () => {
    expect(await resultOf('built')).toEqual({ owner: 'Docker', session: null, stopped: 'refused' });
  });

  it('is recognised by port 26379', async () => {
    expect(await resultOf('sentinel')).toEqual(['sentinel', []]);
  });

  it("is reached by a client in the suite's own wait strategy", async () => {
    expect(await resultOf('ownWait')).toEqual(['PONG']);
  });

  it(
    'lets time be skipped if it is another service, or a Redis that no client uses',
    needs(compose()),
    async () => {
      expect(await resultOf('besideService')).toEqual([200, 'an hour later']);
    },
  );

  it('lets time be skipped if it is a tool of Compose with redis in its name', needs(compose()), async () => {
    expect(await resultOf('besideTool')).toEqual([200, 'an hour later']);
  });

  it("is recognised by its image's name at port 6380, if it only has a label of Compose", async () => {
    expect(await resultOf('labelled')).toEqual({ started: 'Docker', restarted: 'Docker' });
  });

  it('lets time be skipped if it is redis_exporter with a label of Compose', async () => {
    expect(await resultOf('besideLabelledTool')).toEqual([200, 'an hour later']);
  });

  it('is reached only at the address to which its port is bound', needs(compose()), async () => {
    expect(await resultOf('oneAddress')).toEqual(['Docker', 'the launcher']);
  });

  it('lets time be skipped if only another port than its 6379 is used', async () => {
    expect(await resultOf('besideOtherPort')).toEqual([200, 'an hour later']);
  });
});

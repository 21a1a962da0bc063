import { Global, Injectable, Logger, Module, type OnApplicationShutdown } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';
import { Cluster } from 'ioredis';

@Injectable()
export class RedisService extends Cluster implements OnApplicationShutdown {
  constructor(config: ConfigService) {
    // With the ready check, connect() can stay pending beside a dead master, which stops BullMQ's worker for good.
    // Without the refresh, the client keeps waiting for a frozen master.
    super([config.getOrThrow<string>('REDIS_URL')], { enableReadyCheck: false, slotsRefreshInterval: 5000 });
    this.on('error', (error) => Logger.warn(error.message, RedisService.name));
  }

  onApplicationShutdown() {
    this.disconnect();
  }
}

@Global()
@Module({ providers: [RedisService], exports: [RedisService] })
export class RedisModule {}

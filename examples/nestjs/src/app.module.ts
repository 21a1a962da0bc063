import { BullModule } from '@nestjs/bullmq';
import { Module } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import Joi from 'joi';
import { CartsController } from './carts.controller';
import { RedisModule, RedisService } from './redis.module';
import { RemindersProcessor } from './reminders.processor';

@Module({
  imports: [
    ConfigModule.forRoot({
      isGlobal: true,
      validationSchema: Joi.object({
        REDIS_URL: Joi.string().uri({ scheme: 'redis' }).default('redis://localhost:6379'),
      }),
    }),
    RedisModule,
    BullModule.forRootAsync({
      inject: [RedisService],
      // The hash tag keeps the keys of a queue in one slot.
      useFactory: (redis: RedisService) => ({ connection: redis, prefix: '{bull}' }),
    }),
    // By default, a job gets one attempt, so a reminder that is due during a failover would be lost.
    BullModule.registerQueue({ name: 'reminders', defaultJobOptions: { attempts: 5, backoff: 30_000 } }),
  ],
  controllers: [CartsController],
  providers: [RemindersProcessor],
})
export class AppModule {}
